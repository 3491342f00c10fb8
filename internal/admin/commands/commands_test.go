package commands

import (
	"flag"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"odradek/internal/admin/cli/help"
)

var rewrite = flag.Bool("rewrite", false, "regenerate docs/reference/cli.md")

// TestCommandsPage checks that the CLI reference matches the commands. scripts/generate regenerates it.
func TestCommandsPage(t *testing.T) {
	const page = "../../../docs/reference/cli.md"
	t.Setenv("ODRADEK_BOOTSTRAP", "") // it sets the default of --bootstrap
	want := referencePage(t, Root(nil))
	if *rewrite {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != want {
		t.Errorf("%s is stale or unreadable (%v): run scripts/generate", page, err)
	}
}

func TestHelpWidth(t *testing.T) {
	tree := Root(nil)
	for _, cmd := range append(subcommands(tree), tree) {
		var out strings.Builder
		cmd.SetOut(&out)
		cmd.InitDefaultHelpFlag()
		if err := cmd.Help(); err != nil || !strings.Contains(out.String(), cmd.CommandPath()) {
			t.Errorf("%s --help: error %v, output %q", cmd.CommandPath(), err, &out)
		}
		for line := range strings.SplitSeq(out.String(), "\n") {
			if n := utf8.RuneCountInString(line); n > help.Width {
				t.Errorf("%s --help: line has %d columns, limit is %d: %s", cmd.CommandPath(), n, help.Width, line)
			}
		}
	}
}

// subcommands returns the visible commands below cmd, depth first and sorted by name.
func subcommands(cmd *cobra.Command) (all []*cobra.Command) {
	if !cmd.HasParent() {
		cmd.InitDefaultCompletionCmd()
	}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			all = append(append(all, sub), subcommands(sub)...)
		}
	}
	return all
}

func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

func TestHelpGroupsEveryCommand(t *testing.T) {
	text := runCommand(t, "", "--help").stdout
	if !strings.Contains(text, "Available Commands:\n\nGet started\n  serve ") || !strings.Contains(text, firstSteps) {
		t.Errorf("want an example, and serve as the first command:\n%s", text)
	}
	for _, cmd := range Root(nil).Commands() {
		if !cmd.Hidden && (cmd.GroupID == "" || !strings.Contains(text, "\n  "+cmd.Name()+" ")) {
			t.Errorf("add %s to groupByTask", cmd.Name())
		}
	}
}
