package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// reasonsFile lists the blocks that no simulation reaches, and why.
const reasonsFile = "sim/planted/unreached.txt"

// unreachable explains why no simulation reaches the blocks of a file whose first line contains text.
type unreachable struct {
	path, text, reason string
}

func (r *unreachable) matches(b *codeBlock) bool {
	return r.path == b.path && strings.Contains(b.text, r.text)
}

func readReasons(root string) ([]unreachable, error) {
	data, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(reasonsFile)))
	if err != nil {
		return nil, err
	}
	return parseReasons(string(data))
}

// parseReasons parses lines of the form "path | text | reason". An empty text matches every block of the file. Lines
// that start with # are comments.
func parseReasons(text string) (list []unreachable, err error) {
	for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		fields := strings.Split(line, " | ")
		if len(fields) != 3 || fields[0] == "" || fields[2] == "" {
			return nil, fmt.Errorf("%s:%d: expected PATH | TEXT | REASON, where TEXT is empty or part of the block's "+
				"first line: %q", reasonsFile, i+1, line)
		}
		list = append(list, unreachable{path: strings.TrimSpace(fields[0]), text: strings.TrimSpace(fields[1]),
			reason: strings.TrimSpace(fields[2])})
	}
	return list, nil
}

// reasonFor returns the reason why a block is unreachable, or "" if none is listed.
func reasonFor(list []unreachable, b *codeBlock) string {
	for i := range list {
		if list[i].matches(b) {
			return list[i].reason
		}
	}
	return ""
}

// staleReasons returns the entries that match no block in the source tree.
func staleReasons(list []unreachable, blocks []codeBlock) (out []string) {
	for _, r := range list {
		if !slices.ContainsFunc(blocks, func(b codeBlock) bool { return r.matches(&b) }) {
			out = append(out, r.path+" | "+r.text)
		}
	}
	return out
}
