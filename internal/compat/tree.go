package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// release is a main that counts as released.
type release struct{ commit, format string }

// reads reports whether the release can open directories of a format.
func (r release) reads(format string) bool {
	return slices.Contains(strings.Split(r.format, ","), format)
}

// errNoHistory says what is missing in a shallow clone.
var errNoHistory = errors.New("this clone does not contain the release commits: run git fetch --unshallow")

func readReleases(path string) (out []release, err error) {
	err = eachLine(path, func(line string) error {
		commit, format, ok := strings.Cut(line, "\t")
		if !ok {
			return fmt.Errorf("%s: invalid line %q: expected a commit, a tab, and the data directory format version",
				path, line)
		}
		out = append(out, release{commit, format})
		return nil
	})
	if err == nil && len(out) == 0 {
		err = fmt.Errorf("%s lists no release to check", path)
	}
	return out, err
}

// eachLine hands over the lines of a file that are neither empty nor comments.
func eachLine(path string, each func(line string) error) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := each(line); err != nil {
			return err
		}
	}
	return nil
}

// tree is a checkout, and what was built in it.
type tree struct {
	name string // for messages
	dir  string
	out  string // where its programs go

	release // zero for the current tree

	building sync.Mutex
}

// program builds a package of the tree, once, and returns the path of the program.
func (t *tree) program(ctx context.Context, pkg string, flags ...string) (string, error) {
	path := filepath.Join(t.out, strings.ReplaceAll(strings.TrimPrefix(pkg, "./"), "/", "-"))
	if pkg == "." {
		path = filepath.Join(t.out, "odradek")
	}
	t.building.Lock()
	defer t.building.Unlock()
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	args := append([]string{"build", "-ldflags=-w", "-buildvcs=false", "-o", path}, append(flags, pkg)...)
	if _, err := output(ctx, t.dir, "go", args...); err != nil {
		return "", fmt.Errorf("%s tree: %w", t.name, err)
	}
	return path, nil
}

// output runs a command and returns its stdout; its error has what it said on stderr.
func output(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return string(out), fmt.Errorf("%s %s: %w: %s", filepath.Base(name), strings.Join(args, " "), err, last(stderr.String(), 2000))
	}
	return string(out), nil
}

// last is the end of a text.
func last(text string, most int) string {
	text = strings.TrimSpace(text)
	return text[max(0, len(text)-most):]
}
