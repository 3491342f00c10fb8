package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// extract returns the source tree of a release. Its programs are written to out.
//
// The source stays in the user's cache directory, because Go reuses compiled packages only for the same path.
func extract(ctx context.Context, repo string, rel release, out string) (*tree, error) {
	if _, err := output(ctx, repo, "git", "cat-file", "-e", rel.commit+"^{commit}"); err != nil {
		return nil, fmt.Errorf("%s: %w", rel.commit, errNoHistory)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = out
	}
	dir := filepath.Join(cache, "odradek-checks", rel.commit+"-source")
	t := &tree{name: "the released", dir: dir, out: out, release: rel}
	if !t.has("go.mod") {
		if err := unpack(ctx, repo, rel.commit, dir); err != nil && !t.has("go.mod") { // another run can be faster
			return nil, err
		}
	}
	return t, nil
}

// unpack creates dir atomically.
func unpack(ctx context.Context, repo, commit, dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	const script = `git archive "$0" | tar -x -C "$1"`
	if _, err := output(ctx, repo, "bash", "-o", "pipefail", "-c", script, commit, partial); err != nil {
		return err
	}
	return os.Rename(partial, dir)
}

// compileAll fills the build cache with the packages of each release's binary.
func compileAll(ctx context.Context, repo, work string, list []release) error {
	for _, rel := range list {
		released, err := extract(ctx, repo, rel, filepath.Join(work, rel.commit))
		if err != nil {
			return err
		}
		if _, err := output(ctx, released.dir, "go", "list", "-buildvcs=false", "-export", "."); err != nil {
			return err
		}
	}
	return nil
}
