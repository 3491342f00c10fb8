package main

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"odradek/sim/scenario"
)

// Building the simulator takes longer than the sweep for most bugs. Bugs that change only function bodies therefore
// share one simulator binary, in the same way as mutants.

// maxSeparateBuilds is the number of bugs up to which separate builds are faster, because they reuse more of the build
// cache.
const maxSeparateBuilds = 3

// buildTogether builds one simulator with all bugs that can share it, and returns the environment that selects each.
func (t *tree) buildTogether(ctx context.Context, bugs []bug) (map[string][]string, error) {
	if len(bugs) <= maxSeparateBuilds {
		return nil, nil
	}
	batch, envs := map[int]*mutant{}, map[string][]string{}
	for i := range bugs {
		b := &bugs[i]
		for _, m := range t.asMutants(b) {
			m.bug, envs[b.name] = b.name, []string{fmt.Sprint(mutantVariable, "=", b.name)}
			batch[len(batch)] = &m
		}
		if err := t.revert(); err != nil {
			return nil, err
		}
	}
	invalid, err := t.buildBatch(ctx, batch)
	for id := range invalid { // any order: from a map
		delete(envs, batch[id].bug)
	}
	return envs, err
}

// asMutants plants a bug, and returns a mutant for each function that the bug changes. It returns nil if the bug needs
// a separate build, or if an error occurs. The separate build then reports that error.
func (t *tree) asMutants(b *bug) (all []mutant) {
	if (scenario.Profile{Name: b.profile}).NeedsRelease() || t.plant(b) != nil || t.isolate(b) != nil {
		return nil
	}
	for _, path := range slices.Sorted(maps.Keys(t.pristine)) {
		changed, err := os.ReadFile(filepath.Join(t.root, path))
		found := changedBodies(path, t.pristine[path], string(changed))
		if err != nil || found == nil {
			return nil
		}
		all = append(all, found...)
	}
	return all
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
