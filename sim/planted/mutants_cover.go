package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// What runs the place of a mutant.
const (
	reachedBySeeds = "seeds"
	reachedByTests = "unit tests"
	reachedByNone  = "nothing"
)

// block is a part of a file that is run as a whole.
type block struct {
	fromLine, fromCol, toLine, toCol int
	run                              bool
}

func (b *block) has(line, col int) bool {
	return (line > b.fromLine || line == b.fromLine && col >= b.fromCol) && (line < b.toLine || line == b.toLine && col < b.toCol)
}

// coverage of files.
type coverage map[string][]block

// reach returns what executes a mutant that no seed reaches. c is the coverage of the unit tests, or nil.
func (c coverage) reach(m *mutant) string {
	if c != nil && c.runs(m) {
		return reachedByTests
	}
	return reachedByNone
}

// runs reports whether the innermost block at a mutant's place was run: blocks of function literals lie within others.
func (c coverage) runs(m *mutant) bool {
	var inner *block
	for i := range c[m.path] {
		b := &c[m.path][i]
		if b.has(m.probeLine, m.probeCol) && (inner == nil || inner.has(b.fromLine, b.fromCol)) {
			inner = b
		}
	}
	return inner == nil || inner.run
}

// mutatedPackages are patterns for the go command.
const mutatedPackages = "./core/...,./disk/segment/...,./disk/object/...," +
	"./internal/services/mirroring,./internal/services/healing"

// testCoverage runs the unit tests on the unmodified tree. Without --tests, it returns nil.
func (t *tree) testCoverage(ctx context.Context, f *mutantFlags) (coverage, error) {
	file, err := filepath.Abs(filepath.Join(f.out, "tests.cover"))
	if err != nil || !f.tests {
		return nil, err
	}
	if _, err := os.Stat(file); err != nil || !f.resume {
		args := []string{"test", "-trimpath", "-coverpkg=" + mutatedPackages, "-coverprofile=" + file}
		if err := t.run(ctx, append(args, strings.Split(mutatedPackages, ",")...)...); err != nil {
			return nil, err
		}
	}
	return readCoverage(file)
}

// readCoverage reads what go test -coverprofile writes. A block may be there several times.
func readCoverage(path string) (coverage, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	type key struct {
		name string
		at   block
	}
	seen := map[key]int{}
	c := coverage{}
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		name, rest, ok := strings.Cut(strings.TrimPrefix(lines.Text(), "odradek/"), ":")
		if !ok || name == "mode" {
			continue
		}
		var b block
		var statements, count int
		if _, err := fmt.Sscanf(rest, "%d.%d,%d.%d %d %d", &b.fromLine, &b.fromCol, &b.toLine, &b.toCol, &statements, &count); err != nil {
			return nil, fmt.Errorf("%s: %q: %w", path, lines.Text(), err)
		}
		k := key{name, b}
		at, again := seen[k]
		if !again {
			at = len(c[name])
			seen[k] = at
			c[name] = append(c[name], b)
		}
		c[name][at].run = c[name][at].run || count > 0
	}
	if lines.Err() == nil && len(c) == 0 {
		return nil, fmt.Errorf("%s contains no coverage data", path)
	}
	return c, lines.Err()
}
