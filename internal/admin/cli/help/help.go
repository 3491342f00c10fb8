// Package help formats the help text of all commands so that no line exceeds Width columns.
package help

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// Width is the maximum length of a line of help text.
const Width = 100

// Install sets the help and usage output of root and of all its subcommands.
func Install(root *cobra.Command) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		fmt.Fprintf(cmd.OutOrStdout(), "%s\n\n%s", wrapLines(Description(cmd)), usage(cmd))
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		_, err := fmt.Fprint(cmd.OutOrStderr(), usage(cmd))
		return err
	})
}

// Description returns the long description of a command, or its summary if it has none.
func Description(cmd *cobra.Command) string {
	if long := strings.TrimSpace(cmd.Long); long != "" {
		return long
	}
	return cmd.Short
}

// usage has the sections of Cobra's default usage template.
func usage(cmd *cobra.Command) string {
	var sections []string
	add := func(title string, lines ...string) {
		if body := strings.TrimRight(strings.Join(lines, "\n"), " \n"); body != "" {
			sections = append(sections, title+":\n"+body)
		}
	}
	var forms []string
	if cmd.Runnable() {
		forms = append(forms, wrap("  ", cmd.UseLine(), "    "))
	}
	if cmd.HasAvailableSubCommands() {
		forms = append(forms, "  "+cmd.CommandPath()+" [command]")
	}
	add("Usage", forms...)
	if len(cmd.Aliases) > 0 {
		add("Aliases", "  "+cmd.NameAndAliases())
	}
	add("Examples", Examples(cmd))
	add("Available Commands", commandLines(cmd)...)
	add("Flags", cmd.LocalFlags().FlagUsagesWrapped(Width))
	add("Global Flags", cmd.InheritedFlags().FlagUsagesWrapped(Width))
	if cmd.HasAvailableSubCommands() {
		sections = append(sections,
			fmt.Sprintf(`Use "%s [command] --help" for more information about a command.`, cmd.CommandPath()))
	}
	return strings.Join(sections, "\n\n") + "\n"
}

// Examples returns the examples of a command. If a line is too long, its trailing comment moves above it and the
// command continues after a backslash, so that it can still be pasted into a shell.
func Examples(cmd *cobra.Command) string {
	lines := strings.Split(cmd.Example, "\n")
	for i, line := range lines {
		if utf8.RuneCountInString(line) <= Width {
			continue
		}
		indent, words := indentOf(line), shellWords(line)
		var parts []string
		for n, word := range words {
			if strings.HasPrefix(word, "#") {
				comment := strings.TrimPrefix(strings.Join(words[n:], " "), "#")
				parts, words = append(parts, wrap(indent+"# ", comment, indent+"# ")), words[:n]
				break
			}
		}
		if len(words) > 0 {
			parts = append(parts, fill(indent, withValues(words), indent+"  ", ` \`))
		}
		lines[i] = strings.Join(parts, "\n")
	}
	return strings.Join(lines, "\n")
}

// withValues joins each flag with the word after it, so that a line break does not separate a flag from its value.
func withValues(words []string) (joined []string) {
	for i, word := range words {
		if i > 0 && strings.HasPrefix(words[i-1], "-") && !strings.HasPrefix(word, "-") {
			joined[len(joined)-1] += " " + word
		} else {
			joined = append(joined, word)
		}
	}
	return joined
}

// shellWords splits a line at the spaces that are not inside quotes.
func shellWords(line string) []string {
	var quote rune
	return strings.FieldsFunc(line, func(r rune) bool {
		switch {
		case r == quote:
			quote = 0
		case quote == 0 && (r == '\'' || r == '"'):
			quote = r
		}
		return quote == 0 && r == ' '
	})
}

// wrapLines wraps each line that is too long, and keeps its indentation. The rest of an unindented paragraph is
// refilled with it, so that no short line remains in the middle.
func wrapLines(text string) string {
	var out []string
	for lines := strings.Split(text, "\n"); len(lines) > 0; lines = lines[1:] {
		line := lines[0]
		if utf8.RuneCountInString(line) > Width {
			for isProse(line) && len(lines) > 1 && isProse(lines[1]) {
				line, lines = line+" "+lines[1], lines[1:]
			}
			line = wrap(indentOf(line), line, indentOf(line))
		}
		out = append(out, line)
	}
	return strings.Join(out, "\n")
}

func isProse(line string) bool { return line != "" && line[0] != ' ' && !strings.HasPrefix(line, "- ") }

func indentOf(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " "))] }

func wrap(first, text, next string) string { return fill(first, strings.Fields(text), next, "") }

// fill arranges words in lines. The first line starts with first and the others with next. Every line except the
// last ends with continuation.
func fill(first string, words []string, next, continuation string) string {
	var done strings.Builder
	line := first
	for i, word := range words {
		switch {
		case i == 0:
			line += word
		case utf8.RuneCountInString(line+" "+word+continuation) > Width:
			done.WriteString(line + continuation + "\n")
			line = next + word
		default:
			line += " " + word
		}
	}
	return done.String() + line
}
