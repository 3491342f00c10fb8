package commands

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/internal/admin/cli/help"
)

const referenceIntroduction = `# CLI reference

This page lists every command and flag of the ` + "`odradek`" + ` binary. Add ` + "`--help`" + ` to a command to print
the same text. To update this page, run ` + "`scripts/generate`" + `.

Commands write data to standard output and messages to standard error. For profiles and client properties, see
[Configure the command-line client](../operations/configuration.md#configure-the-command-line-client).
`

var exitCodes = [][2]string{
	{"0", "Success."},
	{"1", "The command failed. For example, the broker rejected a request, or a record was not sent."},
	{"2", "The command line is invalid. `apply`: an input file is invalid."},
	{"3", "No broker was reachable, or none responded in time."},
	{"4", "Authentication failed, or permission was denied. The error names the missing ACL."},
	{"5", "The topic, partition or group does not exist."},
	{"6", "The topic already exists."},
	{"7", "`apply --check`: the cluster differs from the files."},
	{"10", "`cluster health`, `cluster status`: the cluster is not healthy. `cluster diagnose`: there is a " +
		"problem. `doctor`: a check failed."},
	{"20, 21, 22", "`sim`: a crash, a liveness failure, a violated guarantee. `check` also uses 22."},
	{"23", "`replay`, `sim --recording`: only the recorded release can replay all of the recording."},
	{"130", "The command was interrupted."},
}

// referencePage returns the text of docs/reference/cli.md.
func referencePage(t *testing.T, root *cobra.Command) string {
	t.Helper()
	plain, _, err := root.Find([]string{"cluster", "info"}) // it has the common flags and no others
	if err != nil {
		t.Fatal(err)
	}
	common := flagRows(plain)
	var b strings.Builder
	b.WriteString(referenceIntroduction + "\n## Commands\n\n| Command | Description |\n|---|---|\n")
	for _, cmd := range subcommands(root) {
		path := cmd.CommandPath()
		fmt.Fprintf(&b, "| [`%s`](#%s) | %s |\n", strings.TrimPrefix(path, "odradek "),
			strings.ReplaceAll(path, " ", "-"), escapeMarkdown(cmd.Short))
	}
	b.WriteString("\n## Exit codes\n\n| Code | Meaning |\n|---|---|\n")
	for _, code := range exitCodes {
		fmt.Fprintf(&b, "| %s | %s |\n", code[0], code[1])
	}
	b.WriteString("\n## Common flags\n\nMost commands that connect to a cluster accept these flags.\n")
	b.WriteString(flagTable(common))
	for _, cmd := range subcommands(root) {
		b.WriteString(commandSection(cmd, common))
	}
	return b.String()
}

func commandSection(cmd *cobra.Command, common []string) string {
	var b strings.Builder
	level := "###"
	if !cmd.Parent().HasParent() {
		level = "##"
	}
	fmt.Fprintf(&b, "\n%s %s\n\n%s\n", level, cmd.CommandPath(), descriptionMarkdown(help.Description(cmd)))
	rows := flagRows(cmd)
	if cmd.HasAvailableSubCommands() && len(rows) == 0 {
		fmt.Fprintf(&b, "\n```text\n%s COMMAND\n```\n", cmd.CommandPath())
	} else {
		fmt.Fprintf(&b, "\n```text\n%s\n```\n", cmd.UseLine())
	}
	if len(cmd.Aliases) > 0 {
		fmt.Fprintf(&b, "\nAliases: `%s`\n", strings.Join(cmd.Aliases, "`, `"))
	}
	own := slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(common, row) })
	if slices.Contains(rows, common[0]) && len(rows)-len(own) >= len(common)-1 { // it may redefine one of them
		b.WriteString(flagTable(own) + "\nThis command accepts the [common flags](#common-flags).\n")
	} else {
		b.WriteString(flagTable(rows))
	}
	if cmd.HasExample() {
		examples := strings.ReplaceAll("\n"+help.Examples(cmd), "\n  ", "\n")
		fmt.Fprintf(&b, "\nExamples:\n\n```sh%s\n```\n", examples)
	}
	return b.String()
}

// descriptionMarkdown converts help text to Markdown. Indented lines become code blocks.
func descriptionMarkdown(text string) string {
	var out []string
	inCode := false
	for line := range strings.SplitSeq(text, "\n") {
		if indented := strings.HasPrefix(line, " ") || strings.HasPrefix(line, "\t"); indented != inCode {
			out, inCode = append(out, map[bool]string{true: "```text", false: "```"}[indented]), indented
		}
		if !inCode {
			line = strings.Replace(escapeMarkdown(line), "#### ", "", 1) // Cobra's completion help has headings
		}
		out = append(out, line)
	}
	if inCode {
		out = append(out, "```")
	}
	return strings.Join(out, "\n")
}

func flagTable(rows []string) string {
	if len(rows) == 0 {
		return ""
	}
	return "\n| Flag | Default | Description |\n|---|---|---|\n" + strings.Join(rows, "")
}

// flagRows returns a table row for each visible flag of a command.
func flagRows(cmd *cobra.Command) (rows []string) {
	add := func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		kind, usage := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + kind)
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		var lines []string
		for line := range strings.SplitSeq(escapeMarkdown(usage), "\n") {
			lines = append(lines, strings.Replace(strings.TrimSpace(line), "  ", ": ", 1)) // a value and its meaning
		}
		usage = strings.ReplaceAll(strings.Join(strings.Fields(strings.Join(lines, "; ")), " "), ":;", ":")
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", name, flagDefault(f), usage))
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	return rows
}

func flagDefault(f *pflag.Flag) string {
	switch {
	case f.Name == "jobs" && f.Usage != "number of seeds to run in parallel": // the value depends on the machine
		return "number of CPUs"
	case slices.Contains([]string{"", "[]", "false", "0", "0s"}, f.DefValue):
		return ""
	}
	return "`" + f.DefValue + "`"
}

var escapeMarkdown = strings.NewReplacer(`\`, `\\`, "|", `\|`, "*", `\*`, "<", `\<`, "[", `\[`).Replace
