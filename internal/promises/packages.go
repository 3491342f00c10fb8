package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// promised are the packages that programs are written against: clientlib, the judges, and what clientlib's functions take and return.
var promised = []string{"clientlib", "clientlib/proto", "core/api", "core/errcode", "core/record", "linearizability",
	"clientlib/odradektest", "clientlib/balance", "clientlib/moves", "clientlib/health", "clientlib/lag",
	"clientlib/schema"}

// checkPackages compares what the promised packages export, as the compiler sees it.
func checkPackages(ctx context.Context, r *run) error {
	tools := "-modfile=" + filepath.Join(r.repo, "scripts/tools.mod")
	tool, err := output(ctx, r.repo, "go", "tool", tools, "-n", "apidiff")
	if err != nil {
		return err
	}
	tool = strings.TrimSpace(tool)
	for _, pkg := range promised {
		if _, err := os.Stat(filepath.Join(r.released.dir, pkg)); errors.Is(err, fs.ErrNotExist) {
			continue // the package is newer than this release
		}
		old := filepath.Join(r.work, strings.ReplaceAll(pkg, "/", "-")+".export")
		if _, err := output(ctx, r.released.dir, tool, "-w", old, "odradek/"+pkg); err != nil {
			return err
		}
		said, err := output(ctx, r.today.dir, tool, "-incompatible", old, "odradek/"+pkg)
		if err != nil {
			return err
		}
		for line := range strings.Lines(said) {
			if change, ok := strings.CutPrefix(strings.TrimSpace(line), "- "); ok {
				r.broken("packages", "%s: %s", pkg, change)
			}
		}
	}
	return nil
}

const examples = "docs/examples"

// checkExamples compiles the released example programs against today's packages, and runs each against today's node and against the released one: they print the same.
func checkExamples(ctx context.Context, r *run) error {
	overlay, programs, err := examplesOverlay(r)
	if err != nil {
		return err
	}
	for _, pkg := range programs {
		if err := checkExample(ctx, r, pkg, overlay); err != nil {
			return err
		}
	}
	return nil
}

// checkExample runs one example on new nodes, because examples use the same topic names.
func checkExample(ctx context.Context, r *run, pkg, overlay string) error {
	old, now, err := r.pair(ctx, "example-"+filepath.Base(pkg))
	if err != nil {
		return err
	}
	defer func() { _ = endAll(syscall.SIGKILL, old, now) }()
	before, err := r.released.program(ctx, pkg)
	if err != nil {
		return err
	}
	want, err := runExample(ctx, pkg, before, old)
	if err != nil {
		return err
	}
	today, err := r.today.program(ctx, pkg, "-overlay", overlay)
	if err != nil {
		r.broken("examples", "%s from the previous release does not compile: %v", pkg, err)
		return nil
	}
	if got, err := runExample(ctx, pkg, today, now); err != nil {
		r.broken("examples", "%s: %v", pkg, err)
	} else if got != want {
		r.broken("examples", "%s prints %q, but printed %q with the previous release", pkg, got, want)
	}
	return nil
}

// examplesOverlay puts the released examples in the place of today's, for the compiler only.
func examplesOverlay(r *run) (path string, programs []string, err error) {
	replace := map[string]string{}
	lay := func(t *tree, stands func(file string) string) error {
		return filepath.WalkDir(filepath.Join(t.dir, examples), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			name, err := filepath.Rel(t.dir, path)
			replace[filepath.Join(r.today.dir, name)] = stands(path)
			return err
		})
	}
	if err := lay(r.today, func(string) string { return "" }); err != nil { // a file that is only there today is left out
		return "", nil, err
	}
	err = lay(r.released, func(path string) string {
		if filepath.Base(path) == "main.go" {
			name, _ := filepath.Rel(r.released.dir, filepath.Dir(path))
			programs = append(programs, "./"+name)
		}
		return path
	})
	if err == nil && len(programs) == 0 {
		err = fmt.Errorf("%s in the previous release contains no program to check", examples)
	}
	if err != nil {
		return "", nil, err
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(r.work, "overlay.json")
	return path, programs, os.WriteFile(path, text, 0o644)
}
