package main

import (
	"strings"
	"testing"

	"odradek/internal/checks/table"
	"odradek/internal/e2e/harness"
)

// Every subcommand parses its arguments before it starts anything, and its help fits a terminal.
func TestHelpAndUsage(t *testing.T) {
	run := func(args ...string) (int, string) {
		var out strings.Builder
		program := harness.Program{Commands: commands, Root: t.TempDir(), Stdout: &out, Stderr: &out}
		return program.Run(t.Context(), args), out.String()
	}
	_, list := run("--help")
	for _, c := range commands {
		if c.Summary == "" {
			continue
		}
		code, help := run(c.Name, "--help")
		if code != 0 || c.Help == "" || !strings.Contains(help, c.Help) || !strings.Contains(list, c.Summary) {
			t.Errorf("%s --help: exit code %d\n%s", c.Name, code, help)
		}
		for line := range strings.SplitSeq(strings.ReplaceAll(help, "    \t", "        "), "\n") {
			if len([]rune(line)) > 100 {
				t.Errorf("%s --help: a line exceeds 100 columns: %s", c.Name, line)
			}
		}
		if code, out := run(c.Name, "-no-such-flag"); code != harness.ExitUsage {
			t.Errorf("%s with an unknown flag: exit code %d\n%s", c.Name, code, out)
		}
	}
	if code, _ := run("no-such-subcommand"); code != harness.ExitUsage {
		t.Errorf("an unknown subcommand: exit code %d", code)
	}
}

func TestEverySubcommandHasARow(t *testing.T) {
	for _, c := range commands {
		if c.Summary != "" && !table.Runs("scripts/e2e "+c.Name) {
			t.Errorf("scripts/e2e %s has no row; add one to internal/checks/table", c.Name)
		}
	}
}
