package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/internal/base/input/flagvalue"
)

// rejectEmptyFlags rejects flags that were given an empty value, which happens when a script uses an unset variable.
// Treating such a flag as absent could make the command apply to everything.
func rejectEmptyFlags(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		f := cmd.Flags().Lookup(name)
		if f == nil || !f.Changed {
			continue
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		empty := len(values) == 0
		for _, value := range values {
			empty = empty || strings.TrimSpace(value) == ""
		}
		if empty {
			return usagef("--%s is empty: specify a value or omit the flag (check for an unset shell variable)",
				name)
		}
	}
	return nil
}

// selectorFlags are the flags that select a command's cluster or the resources that it acts on.
var selectorFlags = []string{"bootstrap", "broker", "command-config", "config", "consumer.config", "delete", "group",
	"password-file", "producer.config", "profile", "registry", "share", "state", "topic", "transactional-id",
	"dir", "at", "throttle"}

// rejectEmptyArgs rejects a command line with an empty argument, an empty selector flag or a misplaced value.
func rejectEmptyArgs(cmd *cobra.Command, given []string) error {
	for i, argument := range given {
		if strings.TrimSpace(argument) == "" {
			return usagef("argument %d of %s is empty: check for an unset shell variable", i+1, cmd.CommandPath())
		}
	}
	if err := flagvalue.CheckPlacement(cmd, given); err != nil {
		return usage{err}
	}
	return rejectEmptyFlags(cmd, selectorFlags...)
}
