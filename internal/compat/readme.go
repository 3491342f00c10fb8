package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// command is a line of a shell that a user may have from the released README, and what came of it.
type command struct {
	Line    string
	Endless bool // it runs until it is interrupted, and prints at least Lines lines before
	Lines   int
	Serves  bool // a node or a cluster: it is left running
	Code    int
	Output  string // stdout
}

// ours begins a command that a README names; what stands behind it after some spaces says what it does.
var (
	ours   = regexp.MustCompile(`^(\./odradek|odradek|go run \.) `)
	inline = regexp.MustCompile("`((?:odradek|go run \\.) [^`]+)`")
	behind = regexp.MustCompile(` {3,}.*$`)
)

// stands is what a README writes for something that the reader has, and what it is here.
var stands = strings.NewReplacer(
	"--seeds 0-999", "--seeds 0-9", // a sweep of any length has the same form
	"--for 10m", "--for 1s",
	"--seed N", "--seed 42",
	"--config /etc/kafka/server.properties", "--config server.properties",
	"127.0.0.1:34001", "$CLUSTER", "127.0.0.1:19092", "$CLUSTER",
	"-t greetings -P", "-t greetings -p 1 -P", // kcat draws a partition
	"history.jsonl", "$HISTORY", // the one that the released simulator wrote, for both
)

// readmeCommands are those of our commands that the released README has, in its order.
func readmeCommands(dir string) (out []command, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "README.md"))
	if err != nil {
		return nil, err
	}
	fenced := false
	add := func(line string) {
		line = stands.Replace(behind.ReplaceAllString(line, ""))
		line = regexp.MustCompile(`(^|\| )(odradek|go run \.) `).ReplaceAllString(line, "$1./odradek ")
		if slices.ContainsFunc(out, func(c command) bool { return c.Serves && c.Line == line }) {
			return // That node is still running.
		}
		if line == "./odradek demo" {
			return // The tour needs a browser, and runs until it is interrupted.
		}
		out = append(out, command{Line: line, Endless: strings.Contains(line, " --follow"), Serves: strings.Contains(line, "odradek serve") || strings.Contains(line, " --nodes ")})
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.HasPrefix(line, "```"):
			fenced = !fenced
		case fenced && (ours.MatchString(line) || strings.Contains(line, "| ./odradek ") || strings.Contains(line, "kcat ")):
			add(line)
		case !fenced:
			for _, m := range inline.FindAllStringSubmatch(line, -1) {
				add(m[1])
			}
		}
	}
	return out, nil
}

// furtherCommands are those of commands.txt.
func furtherCommands(repo string) (out []command, err error) {
	err = eachLine(filepath.Join(repo, "internal/compat/commands.txt"), func(line string) error {
		out = append(out, command{Line: line})
		return nil
	})
	return out, err
}
