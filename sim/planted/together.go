package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Building the simulator takes longer than detecting most bugs. All bugs therefore share one simulator binary, in the
// same way as mutants, and an environment variable selects any number of them.

// simulators builds the binaries that contain a set of bugs.
type simulators struct {
	tree      *tree
	dir       string // where the binaries are kept
	sum       string // of their sources
	batch     map[int]*mutant
	functions map[string][]string // that each bug changes
}

func newSimulators(t *tree, bugs []bug, dir string) (s *simulators, err error) {
	s = &simulators{tree: t, batch: map[int]*mutant{}, functions: map[string][]string{}}
	sum := sha256.New()
	for _, b := range append(slices.Clip(bugs), (&bug{}).isolation()) {
		changed, err := b.changedFunctions(t.root)
		if err != nil {
			return nil, err
		}
		fmt.Fprintln(sum, b.name, b.edits)
		for _, m := range changed {
			// The numbers appear in the source. They must not depend on other bugs, so that Go's cache stays valid.
			id := int(crc32.ChecksumIEEE([]byte(b.name)) >> 1)
			for s.batch[id] != nil {
				id++
			}
			s.batch[id], s.functions[b.name] = &m, append(s.functions[b.name], fmt.Sprint(m.path, ":", m.from))
		}
	}
	sources := os.DirFS(t.root)
	err = fs.WalkDir(sources, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || path != "go.mod" && !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(sources, path)
		sum.Write(text)
		return err
	})
	if err != nil {
		return nil, err
	}
	s.sum = fmt.Sprintf("%x", sum.Sum(nil)[:8])
	s.dir, err = filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	return s, os.MkdirAll(s.dir, 0o755)
}

// binaryFor returns the path of the simulator that can run a bug, and builds it if it does not exist.
func (s *simulators) binaryFor(ctx context.Context, b *bug) (string, error) {
	path, build := filepath.Join(s.dir, simulator+"-"+s.sum), s.build
	if b.needsRelease() {
		path += "-release" + b.release
		build = func(ctx context.Context) error { return s.buildWithRelease(ctx, b.release) }
	}
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if err := build(ctx); err != nil {
		return "", err
	}
	if err := s.tree.saveSimulator(path + ".partial"); err != nil {
		return "", err
	}
	return path, os.Rename(path+".partial", path)
}

func (s *simulators) build(ctx context.Context) error {
	invalid, err := s.tree.buildBatch(ctx, s.batch)
	for _, id := range slices.Sorted(maps.Keys(invalid)) {
		err = errors.Join(err, fmt.Errorf("bug %s does not compile: use --only and --compile to see why",
			s.batch[id].bug))
	}
	return err
}

func (s *simulators) buildWithRelease(ctx context.Context, release string) error {
	err := s.tree.insertAllMutants(s.batch, nil)
	if err == nil {
		err = s.tree.buildWithRelease(ctx, release)
	}
	return errors.Join(err, s.tree.revert())
}

// releaseMain replaces the main package of odradek, most of whose dependencies the simulator does not need.
const releaseMain = `package main

import (
	"os"

	"odradek/sim/cli"
	"odradek/sim/scenario"
)

var release scenario.Release

func main() {
	cmd := cli.CommandWith(release)
	cmd.SetArgs(os.Args[2:])
	cmd.SilenceUsage = true
	if cmd.Execute() != nil {
		os.Exit(1)
	}
}
`

// buildWithRelease builds a simulator that also contains a release. The default is the latest one.
func (t *tree) buildWithRelease(ctx context.Context, release string) error {
	files, err := filepath.Glob(filepath.Join(t.root, "*.go"))
	for _, file := range files {
		err = errors.Join(err, t.change(filepath.Base(file),
			func(string) (string, error) { return "package main\n", nil }))
	}
	err = errors.Join(err, t.change("main.go", func(string) (string, error) { return releaseMain, nil }))
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(t.from, "scripts", "releases"), "--build",
		filepath.Join(t.root, simulator), t.root)
	cmd.Env = append(os.Environ(), "ODRADEK_RELEASE="+release, "GOFLAGS="+allErrors) // shares the cache of buildBatch
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("scripts/releases: %w\n%s", err, bytes.TrimSpace(out))
	}
	return nil
}

// changedFunctions returns a mutant for each function that a bug changes in the tree at root.
func (b *bug) changedFunctions(root string) (all []mutant, err error) {
	before, after := map[string]string{}, map[string]string{}
	for _, e := range b.edits {
		if before[e.path] == "" {
			text, err := os.ReadFile(filepath.Join(root, e.path))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", b.name, err)
			}
			before[e.path], after[e.path] = string(text), string(text)
		}
		if after[e.path], err = e.apply(after[e.path]); err != nil {
			return nil, fmt.Errorf("%s: %s: %w", b.name, e.path, err)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(before)) {
		found := changedBodies(path, before[path], after[path])
		if found == nil {
			return nil, fmt.Errorf("%s: %s: a bug must be valid Go, and change only function bodies", b.name, path)
		}
		for _, m := range found {
			m.bug = b.name
			all = append(all, m)
		}
	}
	return all, nil
}

// changedBodies returns a mutant for each function body that differs, or nil if anything else differs too.
func changedBodies(path, before, after string) (changed []mutant) {
	old, oldRest := functionBodies(before)
	current, rest := functionBodies(after)
	if rest != oldRest {
		return nil
	}
	for i, m := range old {
		if m.path, m.text = path, current[i].old; m.text != m.old {
			changed = append(changed, m)
		}
	}
	return changed
}

// functionBodies returns the text between the braces of each function, and the rest of the source.
func functionBodies(source string) (bodies []mutant, rest string) {
	files, done := token.NewFileSet(), 0
	file, err := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, source
	}
	for _, decl := range file.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok && fn.Body != nil {
			from, to := files.Position(fn.Body.Lbrace).Offset+1, files.Position(fn.Body.Rbrace).Offset
			bodies = append(bodies, mutant{from: from, to: to, old: source[from:to]})
			rest, done = rest+source[done:from], to
		}
	}
	return bodies, rest + source[done:]
}
