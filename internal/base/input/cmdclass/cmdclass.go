// Package cmdclass classifies commands and flags by the harm that a mistake can do. The class is a Cobra annotation.
package cmdclass

import (
	"slices"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/repeatflag"
)

// Class is the class of a command or a flag.
type Class string

const (
	// Routine commands read or add data. Conflicting values of a flag cause a warning.
	Routine Class = "routine"
	// Sensitive commands manage security or change the cluster reversibly. Conflicting values cause an error.
	Sensitive Class = "sensitive"
	// Destructive commands can delete something, or cannot be undone. They are sensitive, and must have --dry-run.
	Destructive Class = "destructive"
)

const key = "class"

// Annotations returns the annotations of a command of this class, with further keys and values.
func (c Class) Annotations(keysAndValues ...string) map[string]string {
	annotations := map[string]string{key: string(c)}
	for pair := range slices.Chunk(keysAndValues, 2) {
		annotations[pair[0]] = pair[1]
	}
	return annotations
}

// MarkFlags gives flags a stricter class than their command.
func (c Class) MarkFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.Flags().SetAnnotation(name, key, []string{string(c)}); err != nil {
			panic("invariant: " + err.Error())
		}
	}
}

// Of returns the class of a command, or "" if it has none.
func Of(cmd *cobra.Command) Class { return Class(cmd.Annotations[key]) }

// OfFlag returns the class of a flag, which defaults to that of its command.
func OfFlag(cmd *cobra.Command, name string) Class {
	if f := cmd.Flags().Lookup(name); f != nil && f.Annotations[key] != nil {
		return Class(f.Annotations[key][0])
	}
	return Of(cmd)
}

// OnRepeatedFlag returns the response to a single-value flag that has conflicting values.
func OnRepeatedFlag(cmd *cobra.Command, name string) repeatflag.Action {
	if OfFlag(cmd, name) == Routine {
		return repeatflag.Warn
	}
	return repeatflag.Reject
}

// WithDryRun adds --dry-run to a command. The command must check IsDryRun before its first change.
func WithDryRun(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("dry-run", false, "print what would happen without changing anything")
	return cmd
}

// IsDryRun reports whether --dry-run is set.
func IsDryRun(cmd *cobra.Command) bool {
	f := cmd.Flags().Lookup("dry-run")
	return f != nil && f.Value.String() == "true"
}
