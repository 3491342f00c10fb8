// Package repeatflag detects a single-value flag that is repeated with different values. pflag silently keeps the
// last value. List flags accumulate their values and need no check.
package repeatflag

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Action is the response to conflicting values.
type Action int

// The actions.
const (
	Reject Action = iota // Fail with a usage error before the command runs.
	Warn                 // Print a warning and use the last value.
)

// Install adds the check to every command of a complete command tree. Errors go through the flag error function.
func Install(root *cobra.Command, policy func(cmd *cobra.Command, flag string) Action) {
	track(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) (err error) {
		cmd.Flags().Visit(func(f *pflag.Flag) {
			v, ok := f.Value.(*tracked)
			if !ok || len(v.distinct) < 2 || err != nil {
				return
			}
			conflict := fmt.Sprintf("--%s takes one value but was given %s", f.Name, strings.Join(v.distinct, " and "))
			if policy(cmd, f.Name) == Reject {
				err = cmd.FlagErrorFunc()(cmd, fmt.Errorf("%s: specify the flag once; nothing was changed", conflict))
				return
			}
			cmd.PrintErrf("%s: warning: %s; using the last value, %q\n", root.Name(), conflict, v.String())
		})
		return err
	}
}

func track(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		switch f.Value.(type) {
		case pflag.SliceValue, *tracked:
			return
		}
		if f.Value.Type() == "duration" && f.DefValue == "0s" {
			f.DefValue = "0" // pflag hides a zero default in the help, but recognizes "0s" only for its own type.
		}
		f.Value = &tracked{Value: f.Value}
	}
	cmd.Flags().VisitAll(wrap)
	cmd.PersistentFlags().VisitAll(wrap)
	for _, sub := range cmd.Commands() {
		track(sub)
	}
}

// tracked records the values of a flag. It compares parsed values, so 1s and 1000ms do not conflict.
type tracked struct {
	pflag.Value
	distinct []string // Quoted.
}

func (v *tracked) Set(text string) error {
	if err := v.Value.Set(text); err != nil {
		return err
	}
	if value := strconv.Quote(v.String()); !slices.Contains(v.distinct, value) {
		v.distinct = append(v.distinct, value)
	}
	return nil
}
