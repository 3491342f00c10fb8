package console_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli"
	"odradek/internal/admin/console"
)

// TestCLIAcceptsTheEquivalentCommands fails if the console shows a command, flag or argument that the CLI lacks.
func TestCLIAcceptsTheEquivalentCommands(t *testing.T) {
	for _, words := range console.ShellWords(t, strings.Join(console.SampleCommands(), "\n")) {
		root := &cobra.Command{Use: "odradek"}
		root.AddCommand(slices.Concat(cli.Commands(), cli.Storage(), []*cobra.Command{cli.Schema()})...)
		cmd, rest, err := root.Find(words)
		if err == nil && cmd.HasSubCommands() {
			err = errors.New("no such command")
		} else if err == nil {
			err = errors.Join(cmd.ParseFlags(rest), cmd.ValidateArgs(cmd.Flags().Args()))
		}
		if err != nil {
			t.Errorf("odradek %q: %v", words, err)
		}
	}
}
