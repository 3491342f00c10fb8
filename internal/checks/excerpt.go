package main

import (
	"regexp"
	"slices"
	"strings"
)

// Limits of an excerpt.
const (
	excerptLines    = 60
	excerptMessages = 20
	excerptColumns  = 500
)

var (
	// testMessage matches the first line of a message from t.Log, t.Error or t.Skip.
	testMessage = regexp.MustCompile(`^ +\w+\.go:\d+: (.*)$`)
	// cause matches the lines that can explain a failure: test messages, compiler errors, panics and failed tests.
	cause = regexp.MustCompile(`^ *[\w./]+\.go:\d+(:\d+)?: |^panic: |^ *--- FAIL`)
)

// excerpt keeps a bounded part of an output: its last lines, and the first and last test messages before them, because
// long broker logs could otherwise hide those messages.
type excerpt struct {
	messages, last []string
	cut            bool // some lines precede last
}

func (e *excerpt) add(line string) {
	e.last = append(e.last, strings.Clone(line[:min(len(line), excerptColumns)]))
	if len(e.last) <= excerptLines {
		return
	}
	oldest := e.last[0]
	e.last, e.cut = e.last[1:], true
	mayBeCause := strings.Contains(oldest, ".go:") || strings.Contains(oldest, "--- FAIL") ||
		strings.HasPrefix(oldest, "panic: ") // much faster than the regular expression
	if mayBeCause && cause.MatchString(oldest) {
		if e.messages = append(e.messages, oldest); len(e.messages) > excerptMessages {
			e.messages = slices.Delete(e.messages, excerptMessages/2, excerptMessages/2+1)
		}
	}
}

func (e *excerpt) lines() []string {
	if !e.cut {
		return e.last
	}
	return slices.Concat(e.messages, []string{"..."}, e.last)
}

func (e *excerpt) addAll(other *excerpt) {
	for _, line := range other.lines() {
		e.add(line)
	}
}

// String returns the indented lines.
func (e *excerpt) String() string {
	var text strings.Builder
	for _, line := range e.lines() {
		text.WriteString("  " + strings.ToValidUTF8(line, "") + "\n")
	}
	return text.String()
}
