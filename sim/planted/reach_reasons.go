package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// reasonsFile says of which blocks no world comes to, and why.
const reasonsFile = "sim/planted/unreached.txt"

// outOfReach is why no world comes to some blocks: those of a file whose first line has a text in it.
type outOfReach struct {
	path, text, reason string
}

func (r *outOfReach) fits(b *marked) bool {
	return r.path == b.path && strings.Contains(b.text, r.text)
}

func readReasons(root string) ([]outOfReach, error) {
	data, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(reasonsFile)))
	if err != nil {
		return nil, err
	}
	return parseReasons(string(data))
}

// parseReasons takes lines of a path, a text and a reason, with " | " between; an empty text stands for every block of the file. Lines that begin with # say something to the reader.
func parseReasons(text string) (list []outOfReach, err error) {
	for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		cells := strings.Split(line, " | ")
		if len(cells) != 3 || cells[0] == "" || cells[2] == "" {
			return nil, fmt.Errorf("%s:%d: expected PATH | TEXT | REASON, where TEXT is empty or part of the block's "+
				"first line: %q", reasonsFile, i+1, line)
		}
		list = append(list, outOfReach{path: strings.TrimSpace(cells[0]), text: strings.TrimSpace(cells[1]), reason: strings.TrimSpace(cells[2])})
	}
	return list, nil
}

// reasonFor returns why no world comes to a block; "": nothing is known.
func reasonFor(list []outOfReach, b *marked) string {
	for i := range list {
		if list[i].fits(b) {
			return list[i].reason
		}
	}
	return ""
}

// stale returns the lines that fit no block of the tree.
func stale(list []outOfReach, blocks []marked) (out []string) {
	for _, r := range list {
		if !slices.ContainsFunc(blocks, func(b marked) bool { return r.fits(&b) }) {
			out = append(out, r.path+" | "+r.text)
		}
	}
	return out
}
