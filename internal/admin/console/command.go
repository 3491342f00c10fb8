package console

import (
	"fmt"
	"slices"
	"strings"

	"odradek/internal/base/input/shell"
)

// command is a CLI invocation that shows the same data or makes the same change as a page. It never contains a password
// or the content of a record. The zero value means that there is no command.
type command struct {
	name  string // such as "topic create"
	args  []string
	flags []string // names and values, not yet quoted

	comment bool // name is the text of a shell comment, because the CLI has no equivalent
}

func odradek(name string, args ...string) command { return command{name: name, args: args} }

func comment(text string, words ...string) command {
	return command{name: text, flags: words, comment: true}
}

// with adds flags and their values.
func (c command) with(words ...string) command {
	c.flags = slices.Concat(c.flags, words)
	return c
}

// withValue adds a flag unless its value is empty.
func (c command) withValue(flag, value string) command {
	if value == "" {
		return c
	}
	return c.with(flag, value)
}

// line returns the command for a shell. Arguments that look like flags follow "--". The connection flags must
// already be quoted.
func (c command) line(bootstrap string, connection ...string) string {
	if c.name == "" {
		return ""
	}
	line, flags := []string{"odradek", c.name}, c.withValue("--bootstrap", bootstrap).flags
	if c.comment {
		line[0], flags, connection = "#", c.flags, nil
	}
	words, last := slices.Concat(c.args, flags), []string(nil)
	if slices.ContainsFunc(c.args, func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		words, last = flags, slices.Concat([]string{"--"}, c.args)
	}
	line = slices.Concat(line, []string{shell.Join(words...)}, connection, []string{shell.Join(last...)})
	return strings.Join(slices.DeleteFunc(line, func(part string) bool { return part == "" }), " ")
}

// commandTime is the layout of a UTC time in a command or a file.
const commandTime = "2006-01-02T15:04:05.000Z"

// commandsMax is the maximum number of commands that the console shows for one change.
const commandsMax = 20

// script returns commands for a shell, one on each line.
func script(commands []command, to target) string {
	var lines []string
	for _, c := range commands[:min(len(commands), commandsMax)] {
		lines = append(lines, to.line(c))
	}
	if more := len(commands) - commandsMax; more > 0 {
		lines = append(lines, fmt.Sprintf("# and %d more", more))
	}
	return strings.Join(lines, "\n")
}
