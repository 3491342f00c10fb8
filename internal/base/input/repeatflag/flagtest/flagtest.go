// Package flagtest verifies that no flag of a command tree silently drops a value.
package flagtest

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/internal/base/input/repeatflag"
)

// Commands returns a command and all its descendants, including hidden ones.
func Commands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		all = append(all, Commands(sub)...)
	}
	return all
}

// Run repeats every flag of every command. A flag must accumulate its values, or respond to different values as the
// policy specifies. Equal values must be accepted silently. The commands themselves do not run.
func Run(t *testing.T, newRoot func() *cobra.Command, policy func(*cobra.Command, string) repeatflag.Action) {
	t.Helper()
	counts := map[string]int{}
	for _, cmd := range Commands(newRoot()) {
		path := strings.Fields(cmd.CommandPath())[1:]
		var flags []*pflag.Flag
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
		cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
		for _, f := range flags {
			name, values := cmd.CommandPath()+" --"+f.Name, samples(f)
			_, list := f.Value.(pflag.SliceValue)
			if !list && strings.Contains(f.Usage, "repeatable") {
				t.Errorf("%s is documented as repeatable, but is not a list flag", name)
			}
			root := newRoot()
			if !list {
				if r := execute(root, path, f.Name, values[0], values[0]); !r.ran || r.stderr != "" {
					t.Errorf("%s with equal values: %+v, want no error and no warning", name, r)
				}
			}
			r := execute(root, path, f.Name, values[0], values[1])
			var outcome string
			var ok bool
			switch {
			case list:
				outcome, ok = "accumulate", r.ran && r.stderr == "" && slices.Equal(r.values, values[:])
			case policy(cmd, f.Name) == repeatflag.Reject:
				outcome, ok = "reject", !r.ran && r.err != nil && describes(r.err.Error(), f.Name, values)
			default:
				outcome, ok = "warn", r.ran && describes(r.stderr, f.Name, values) && r.values[0] == values[1]
			}
			if counts[outcome]++; !ok {
				t.Errorf("%s with different values: %+v, want: %s", name, r, outcome)
			}
		}
	}
	t.Logf("flags by outcome: %v", counts)
}

func samples(f *pflag.Flag) [2]string {
	switch f.Value.Type() {
	case "bool":
		return [2]string{"true", "false"}
	case "duration":
		return [2]string{"11s", "12s"}
	}
	return [2]string{"11", "12"}
}

func describes(message, flag string, values [2]string) bool {
	return strings.Contains(message, "--"+flag+" ") && strings.Contains(message, values[0]) &&
		strings.Contains(message, values[1])
}

type result struct {
	ran    bool
	values []string // What the command received.
	stderr string
	err    error
}

func execute(root *cobra.Command, path []string, flag, first, second string) (r result) {
	cmd, _, err := root.Find(path)
	if err != nil {
		return result{err: err}
	}
	cmd.Args, cmd.PreRunE = cobra.ArbitraryArgs, nil
	cmd.Flags().VisitAll(func(f *pflag.Flag) { delete(f.Annotations, cobra.BashCompOneRequiredFlag) })
	cmd.RunE = func(*cobra.Command, []string) error {
		value := cmd.Flags().Lookup(flag).Value
		r.ran, r.values = true, []string{value.String()}
		if list, ok := value.(pflag.SliceValue); ok {
			r.values = list.GetSlice()
		}
		return nil
	}
	var stderr strings.Builder
	root.SetOut(io.Discard)
	root.SetErr(&stderr)
	root.SetArgs(slices.Concat(path, []string{"--" + flag + "=" + first, "--" + flag + "=" + second}))
	r.err = root.Execute()
	r.stderr = stderr.String()
	return r
}
