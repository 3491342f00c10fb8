package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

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
	today, err := r.today.program(ctx, pkg, "-overlay", overlay)
	if err != nil {
		r.broken("examples", "%s from the previous release does not compile: %v", pkg, err)
		return nil
	}
	if filepath.Base(pkg) == "invoices" { // it never ends, and the delivery sweeps test its behavior
		return nil
	}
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
