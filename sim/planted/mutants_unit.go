package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/internal/testkit/generated"
)

// With --tests, the Go tests run against the mutants that no seed has killed. One binary for each package has all of
// them. A test first runs with all active at once, because most tests detect none.

// testedPackages are the patterns of the packages whose tests count by default.
const testedPackages = "./core/...,./disk/...,./internal/services/mirroring,./internal/services/healing"

// testTimeout ends a test that hangs with all mutants.
const testTimeout = time.Minute

// goTest is a top-level test. Its Kind is "" unless it generates its cases.
type goTest struct {
	generated.Test
	imports []string // the directories of all packages in its binary
}

// runTests records the first test that kills each surviving mutant. The generated tests run first.
func (s *mutantSweep) runTests(ctx context.Context, t *tree) error {
	alive := map[int]*mutant{}
	for _, r := range s.log.inOrder() {
		if r.counts() && !r.killed() {
			alive[r.id] = &s.all[r.id]
		}
	}
	if err := t.insertAllMutants(alive, nil); err != nil {
		return err
	}
	tests, err := t.buildTests(ctx, strings.Split(s.f.packages, ","), alive)
	for _, test := range tests {
		var linked []int
		for _, r := range s.log.inOrder() {
			if m := alive[r.id]; m != nil && !r.killed() && slices.Contains(test.imports, path.Dir(m.path)) {
				linked = append(linked, r.id)
			}
		}
		for id := range s.killedBy(ctx, t, test, linked) {
			r := s.log.results[id]
			r.test, r.testKind = test.String(), string(test.Kind)
			err = errors.Join(err, s.log.add(r))
			fmt.Println(r.line())
		}
	}
	return errors.Join(err, ctx.Err(), t.revert())
}

// buildTests compiles the tests that link one of the mutants, and lists them with the generated tests first.
func (t *tree) buildTests(ctx context.Context, patterns []string, mutants map[int]*mutant) ([]goTest, error) {
	kinds, err := generated.Find(t.root)
	if err != nil {
		return nil, err
	}
	list := exec.CommandContext(ctx, "go", append([]string{"list", "-test", "-f",
		`{{if eq .Name "main"}}{{.ImportPath}} {{join .Deps " "}}{{end}}`}, patterns...)...)
	list.Dir = t.root
	packages, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var tests, others []goTest
	for line := range strings.Lines(strings.ReplaceAll(string(packages), "odradek/", "")) {
		imports, linked := strings.Fields(line), false
		for _, m := range mutants { // any order: one is enough
			linked = linked || slices.Contains(imports, path.Dir(m.path))
		}
		dir, isTest := strings.CutSuffix(imports[0], ".test")
		if !isTest || !linked {
			continue
		}
		if err := t.run(ctx, "test", "-c", "-trimpath", "-vet=off", "-o", t.testBinary(dir), "./"+dir); err != nil {
			return nil, err
		}
		names, err := exec.CommandContext(ctx, t.testBinary(dir), "-test.list=^Test").Output()
		if err != nil {
			return nil, fmt.Errorf("listing the tests of %s: %w", dir, err)
		}
		for name := range strings.FieldsSeq(string(names)) {
			i := slices.IndexFunc(kinds, func(k generated.Test) bool { return k.Dir == dir && k.Name == name })
			if i >= 0 {
				tests = append(tests, goTest{kinds[i], imports})
			} else {
				others = append(others, goTest{generated.Test{Dir: dir, Name: name}, imports})
			}
		}
	}
	return append(tests, others...), nil
}

func (t *tree) testBinary(dir string) string { return filepath.Join(t.root, dir, "mutants.test") }

// killedBy yields those of the mutants that fail a test on their own. An interrupted run keeps the ones it has found.
func (s *mutantSweep) killedBy(ctx context.Context, t *tree, test goTest, ids []int) iter.Seq[int] {
	return func(yield func(int) bool) {
		limit := testTimeout
		passes := func(ids []int) bool { return s.passes(ctx, t, test, ids, limit) }
		if len(ids) == 0 || passes(ids) {
			return
		}
		began := time.Now()
		if !passes(nil) {
			fmt.Printf("%v does not count, because it fails or times out without a mutant\n", test)
			return
		}
		limit = 3*time.Since(began) + 3*time.Second
		culprits(ids, passes, yield)
	}
}

// culprits yields the members of a failing group that also fail alone, and returns false if yield has. It splits only
// the halves that fail.
func culprits(ids []int, passes func([]int) bool, yield func(int) bool) bool {
	for half := range slices.Chunk(ids, (len(ids)+1)/2) {
		more := true
		switch {
		case passes(half):
		case len(half) == 1:
			more = yield(half[0])
		default:
			more = culprits(half, passes, yield)
		}
		if !more {
			return false
		}
	}
	return true
}

// passes runs a test with some mutants active. After an interruption, every test passes.
func (s *mutantSweep) passes(ctx context.Context, t *tree, test goTest, ids []int, limit time.Duration) bool {
	running, stop := context.WithTimeout(ctx, time.Duration(s.f.patience*float64(limit)))
	defer stop()
	cmd := exec.CommandContext(running, t.testBinary(test.Dir), "-test.failfast", "-test.run=^"+test.Name+"$")
	if test.Kind == generated.Property {
		cmd.Args = slices.Concat(cmd.Args, test.Flags(1, s.f.cases),
			[]string{"-rapid.shrinktime=0", "-rapid.nofailfile"})
	}
	var active []string
	for _, id := range ids {
		active = append(active, strconv.Itoa(id))
	}
	cmd.Dir = filepath.Join(t.root, test.Dir)
	cmd.Env = append(os.Environ(), mutantVariable+"="+strings.Join(active, ","))
	if cmd.Start() != nil {
		return ctx.Err() != nil
	}
	defer watchMemory(cmd.Process, s.f.memory)()
	return cmd.Wait() == nil || ctx.Err() != nil
}
