package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// filled refuses flags that were typed without a value, as a script does whose variable is not set:
// to take nothing for everything would do too much.
func filled(cmd *cobra.Command, names ...string) error {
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

// choosing are flags that say what a command is about, or where its cluster is.
var choosing = []string{"bootstrap", "broker", "command-config", "config", "consumer.config", "delete", "group",
	"password-file", "producer.config", "profile", "registry", "share", "state", "topic", "transactional-id"}

// allFilled refuses a command line whose arguments, or flags that choose, are empty.
func allFilled(cmd *cobra.Command, given []string) error {
	for i, argument := range given {
		if strings.TrimSpace(argument) == "" {
			return usagef("argument %d of %s is empty: check for an unset shell variable", i+1, cmd.CommandPath())
		}
	}
	return filled(cmd, choosing...)
}
