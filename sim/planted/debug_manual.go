package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// manualPage walks through manualBug. Its prose names no seed, time or offset, so that --rewrite can update the rest.
const manualPage, manualBug = "docs/verification/debug-a-seed.md", "isr-does-not-count"

var (
	// shellBlock matches a block of commands, and the block with their output if one follows immediately.
	shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```\n(\n```text\n.*?```\n)?")
	seedNumber = regexp.MustCompile(`(--seed |shrunk-)\d+`)
	// copiedArguments match what a reader copies from an output to the next commands.
	copiedArguments = []*regexp.Regexp{regexp.MustCompile(`--node \d+ --event \d+`), regexp.MustCompile(`\bt\d+-\d+\b`)}
	// timedLine matches the lines that differ between two runs, which the page omits.
	timedLine = regexp.MustCompile(`(?m)^.* wall=.*\n`)
	lineEnd   = regexp.MustCompile(`(?m) +$`)
)

// runManual runs the commands of a page, and requires that it shows their output. With rewrite, it updates the page.
func (s *debugSession) runManual(ctx context.Context, c *debugCase, path string, rewrite bool) error {
	page, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	seed, _, err := s.search(ctx, c)
	if err != nil {
		return err
	}
	actual, err := renderManual(string(page), seed, func(commands string) (string, error) {
		output, _, err := s.run(ctx, commands, "")
		return output, err
	})
	switch {
	case err != nil || actual == string(page):
		return err
	case rewrite:
		return os.WriteFile(path, []byte(actual), 0o644)
	}
	return fmt.Errorf("the commands of %s print something else; update it with go run ./sim/planted --debug ./odradek "+
		"--only %s --rewrite, and review the difference", filepath.Base(path), manualBug)
}

// renderManual returns the page with the commands and outputs of a seed.
func renderManual(page string, seed int, run func(commands string) (string, error)) (_ string, err error) {
	copied := map[*regexp.Regexp]string{}
	return shellBlock.ReplaceAllStringFunc(page, func(block string) string {
		m := shellBlock.FindStringSubmatch(block)
		if err != nil || strings.HasPrefix(m[1], "go ") { // both binaries exist already
			return block
		}
		commands := seedNumber.ReplaceAllString(m[1], fmt.Sprint("${1}", seed))
		for pattern, value := range copied { // any order: the patterns do not overlap
			commands = pattern.ReplaceAllLiteralString(commands, value)
		}
		var output string
		output, err = run(commands)
		for _, pattern := range copiedArguments {
			if value := pattern.FindString(output); value != "" && strings.HasPrefix(commands, "./broken sim") {
				copied[pattern] = value
			}
		}
		if block = "```sh\n" + commands + "```\n"; m[2] == "" {
			return block
		}
		if output = strings.Trim(timedLine.ReplaceAllString(output, ""), "\n"); output == "" && err == nil {
			err = fmt.Errorf("the page shows the output of these commands, but they print nothing:\n%s", commands)
		}
		return block + "\n```text\n" + lineEnd.ReplaceAllString(output, "") + "\n```\n"
	}), err
}
