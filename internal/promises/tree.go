package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// release is a main that counts as released.
type release struct{ commit, format string }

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

	commit string // of a release

	building sync.Mutex
}

// extract lays the tree of a commit out, with today's witness in it.
func extract(ctx context.Context, repo, commit, dir string) (*tree, error) {
	if _, err := output(ctx, repo, "git", "cat-file", "-e", commit+"^{commit}"); err != nil {
		return nil, fmt.Errorf("%s: %w", commit, errNoHistory)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	packed := filepath.Join(dir, ".tar")
	if _, err := output(ctx, repo, "git", "archive", "-o", packed, commit); err != nil {
		return nil, err
	}
	if _, err := output(ctx, dir, "tar", "-xf", packed); err != nil {
		return nil, err
	}
	if err := os.Remove(packed); err != nil {
		return nil, err
	}
	const witness = "internal/promises/witness"
	if err := os.RemoveAll(filepath.Join(dir, witness)); err != nil {
		return nil, err
	}
	if err := os.CopyFS(filepath.Join(dir, witness), os.DirFS(filepath.Join(repo, witness))); err != nil {
		return nil, err
	}
	return &tree{name: "the released", dir: dir, out: filepath.Join(dir, ".out"), commit: commit}, nil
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
	// With -trimpath the compiled packages of one checkout serve all others.
	args := append([]string{"build", "-trimpath", "-buildvcs=false", "-o", path}, append(flags, pkg)...)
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
