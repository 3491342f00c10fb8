package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// clusterCommands returns the paths of all commands that connect to a cluster, such as "topic list".
func clusterCommands() (paths []string) {
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		if cmd.Flags().Lookup("bootstrap") != nil && cmd.Flags().Lookup("timeout") != nil {
			paths = append(paths, cmd.CommandPath())
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	for _, cmd := range Commands() {
		walk(cmd)
	}
	return paths
}

// requireEveryCommand fails unless the command lines cover every command that connects to a cluster.
func requireEveryCommand(t *testing.T, table string, lines []string) {
	t.Helper()
	root := &cobra.Command{}
	root.AddCommand(Commands()...)
	var covered []string
	for _, line := range lines {
		cmd, _, err := root.Find(strings.Fields(line))
		if err != nil {
			t.Fatalf("%s: %s: %v", table, line, err)
		}
		covered = append(covered, strings.TrimSpace(cmd.CommandPath()))
	}
	for _, path := range clusterCommands() {
		if !slices.Contains(covered, path) {
			t.Errorf("odradek %s has no entry in %s", path, table)
		}
	}
}

// result is the outcome of a command.
type result struct {
	code           int
	stdout, stderr string
}

// runLine runs a command line whose arguments contain no spaces. Its input is one line.
func runLine(t *testing.T, line string) result {
	var stdout, stderr bytes.Buffer
	words := strings.Fields(strings.ReplaceAll(line, "'", ""))
	code := command(t.Context(), words, strings.NewReader("record\n"), &stdout, &stderr)
	return result{code, stdout.String(), stderr.String()}
}

func mustRun(t *testing.T, line string) result {
	t.Helper()
	r := runLine(t, line)
	if r.code != 0 {
		t.Fatalf("%.200s: exit code %d\n%s", line, r.code, r.stderr)
	}
	return r
}
