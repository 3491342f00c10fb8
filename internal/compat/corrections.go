package main

import (
	"fmt"
	"slices"
	"strings"
)

// corrections are the intended breaks, whose upgrade steps are in CHANGELOG.md.
type corrections []string

func readCorrections(path string) (out corrections, err error) {
	err = eachLine(path, func(line string) error {
		found, reason, ok := strings.Cut(line, " # ")
		if !ok || strings.TrimSpace(reason) == "" {
			return fmt.Errorf("%s: entry %q has no reason: expected FINDING # REASON", path, line)
		}
		out = append(out, strings.TrimSpace(found))
		return nil
	})
	return out, err
}

// without leaves out what was corrected on purpose.
func (c corrections) without(found []finding) (out []finding) {
	for _, f := range found {
		if !slices.ContainsFunc(c, func(known string) bool { return covers(known, f.String()) }) {
			out = append(out, f)
		}
	}
	return out
}

// covers reports whether a text is a pattern in which each * stands for any characters.
func covers(pattern, text string) bool {
	start, rest, any := strings.Cut(pattern, "*")
	if !any {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, start)
	for at := 0; ok && at <= len(text); at++ {
		if covers(rest, text[at:]) {
			return true
		}
	}
	return false
}
