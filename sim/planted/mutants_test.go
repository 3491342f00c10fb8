package main

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// A file of results is gone on with, the later line of a mutant counts, and one of another draw is refused.
func TestMutantLog(t *testing.T) {
	f := &mutantFlags{out: filepath.Join(t.TempDir(), "new"), resume: true, seeds: 1000, single: 100}
	head := fingerprint([]mutant{{path: "a.go", line: 1}})
	l, err := openMutantLog(f, head)
	if err != nil {
		t.Fatal(err)
	}
	dead := mutantResult{0, "a.go:1", opDrop, "g() => (nothing)", fateDead, "R9", "brief 3", 1.5, "", ""}
	alive := mutantResult{1, "a.go:2", opNegate, "a => !(a)", fateSurvived, "", "250", 30, "", ""}
	unreached := mutantResult{3, "a.go:3", opFlip, "true => false", fateNotReached, "", "1000", 2, "", ""}
	for _, r := range []mutantResult{dead, alive, {id: 2, fate: fateNoBuild}, unreached, {id: 4, fate: fateNoBuild}} {
		if err := l.add(r); err != nil {
			t.Fatal(err)
		}
	}
	alive.test, alive.testKind = "a.TestA", "property"
	if err := l.add(alive); err != nil {
		t.Fatal(err)
	}
	if err := l.file.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := openMutantLog(f, head)
	if err != nil {
		t.Fatal(err)
	}
	defer again.file.Close()
	if !reflect.DeepEqual(again.results, l.results) || again.results[1] != alive || again.counted() != 3 ||
		!again.has(2) || again.has(5) {
		t.Errorf("%+v", again.results)
	}
	if got := again.again(1000); !reflect.DeepEqual(got, []int{1}) || len(again.again(250)) > 0 {
		t.Errorf("tried again with 1000 seeds: %v; with 250: %v", got, again.again(250))
	}
	want := unreached.line() + "\n3 mutants: seeds kill 1 (33%), with the generated tests 2 (67%), with all tests " +
		"2 (67%)\n"
	if got := again.summary(200); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	if got := again.summary(1); !strings.Contains(got, "1 mutants: seeds kill 1 (100%)") {
		t.Errorf("of the first alone: %s", got)
	}
	if _, err := openMutantLog(f, fingerprint([]mutant{{path: "b.go", line: 1}})); err == nil ||
		!strings.Contains(err.Error(), "different tree or mutant selection") {
		t.Error(err)
	}
	f.resume = false
	fresh, err := openMutantLog(f, head)
	if err != nil || len(fresh.results) != 0 {
		t.Fatal(err)
	}
	fresh.file.Close()
}

// The draw depends on its seed alone, and takes what --only says.
func TestDraw(t *testing.T) {
	root := filepath.Join("..", "..")
	var heads [3]string
	for i, seed := range []uint64{1, 1, 2} {
		all, err := drawMutants(root, &mutantFlags{seed: seed, only: "core/base/timer"})
		if err != nil || len(all) < 20 {
			t.Fatal(len(all), err)
		}
		for j := range all {
			if filepath.Dir(all[j].path) != "core/base/timer" {
				t.Fatal(all[j].path)
			}
		}
		heads[i] = fingerprint(all)
	}
	if heads[0] != heads[1] || heads[0] == heads[2] {
		t.Error(heads)
	}
	if _, err := drawMutants(root, &mutantFlags{only: "nowhere"}); err == nil {
		t.Error("there is nothing in nowhere")
	}
}

func TestPlaces(t *testing.T) {
	if got, err := parsePlaces("54,0,9", 55); err != nil || !reflect.DeepEqual(got, []int{54, 0, 9}) {
		t.Error(got, err)
	}
	for _, list := range []string{"55", "-1", "a", "1,,2"} {
		if got, err := parsePlaces(list, 55); err == nil {
			t.Errorf("%q: %v", list, got)
		}
	}
}

func TestPool(t *testing.T) {
	pool := (&mutantFlags{seeds: 1000, single: 150, quorum: 30, cluster: 20}).pool()
	all, first, distinct := map[string]int{}, map[string]int{}, map[string]bool{}
	for i, r := range pool {
		if all[r.Profile]++; i < len(pool)/5 {
			first[r.Profile]++
		}
		distinct[r.String()] = true
	}
	want := map[string]int{"brief": 800, "single": 150, "quorum": 30, "cluster": 20}
	if !reflect.DeepEqual(all, want) || len(distinct) != len(pool) || len(first) != len(want) {
		t.Errorf("%d distinct seeds %v, of which %v come first; want %v, interleaved", len(distinct), all, first, want)
	}
}

// A probe precedes the innermost statement around its mutant. For the condition of a case, that is the switch.
func TestProbes(t *testing.T) {
	const source = "package p\n\nfunc f() {\n\tswitch {\n\tcase a:\n\t\tx = func() { g() }\n\t}\n}\n"
	found, err := mutantsOf("p.go", source)
	if err != nil {
		t.Fatal(err)
	}
	woven, err := insertMutants(source, map[int]*mutant{0: &found[0], 1: &found[1], 2: &found[2]})
	for _, want := range []string{"Reached[0] = true; switch", "Reached[1] = true; x =", "Reached[2] = true; g()"} {
		if err != nil || !strings.Contains(woven, want) {
			t.Errorf("no %q in %s (%v)", want, woven, err)
		}
	}
}

// Seeds kill what breaks a promise, what hangs, and what uses up the memory; they do not kill the tree as it is. A change that does nothing gives the same binary.
func TestMutantsDie(t *testing.T) {
	need.Long(t)
	tr, err := copyTree(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := tr.remove(); err != nil {
			t.Error(err)
		}
	}()
	s := &mutantSweep{f: &mutantFlags{seeds: 20, patience: 1, jobs: 1}}
	tr.memory = 256 << 20 // a fine one takes some 40 MiB
	ctx := context.Background()
	cases := []struct {
		path, old, text string
		fate, by        string
	}{
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = !!rep.SyncNow() || len(l.Replicas) == 1<<40", fateUnseen, ""},
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = true", fateSurvived, "any"},
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = false", fateDead, "any"},
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = SyncNow()", fateNoBuild, ""},
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = func() bool { var all [][]byte; for { all = append(all, make([]byte, 1<<24)); for i := range all[len(all)-1] { all[len(all)-1][i] = 1 } } }()", fateDead, "memory"},
		{"core/replica/append.go", "op.Sync = rep.SyncNow()", "op.Sync = func() bool { for { } }()", fateDead, "time"},
	}
	s.all = make([]mutant, len(cases))
	batch := map[int]*mutant{}
	for id, c := range cases {
		source, err := os.ReadFile(filepath.Join(tr.root, c.path))
		from := strings.Index(string(source), c.old)
		if err != nil || from < 0 {
			t.Fatalf("%q is not in %s: %v", c.old, c.path, err)
		}
		s.all[id] = mutant{path: c.path, from: from, to: from + len(c.old), text: c.text, old: c.old}
		batch[id] = &s.all[id]
	}
	invalid, err := tr.buildBatch(ctx, batch)
	if err == nil {
		s.pool, err = tr.baseline(ctx, s.f)
	}
	if err != nil {
		t.Fatal(err)
	}
	for id, c := range cases {
		if s.f.patience = 4; c.by == "time" {
			s.f.patience = 0.2
		}
		r, err := s.try(ctx, tr, id, invalid[id])
		if err != nil {
			t.Fatal(err)
		}
		if r.fate != c.fate || c.by != "any" && r.by != c.by || c.by == "any" && r.seed == "" {
			t.Errorf("%s: %s by %q in seed %s; want %s by %q", c.text, r.fate, r.by, r.seed, c.fate, c.by)
		}
		t.Logf("%s: %s %s %s", c.text, r.fate, r.by, r.seed)
	}
}

func TestCulpritsFailAlone(t *testing.T) {
	// 2 and 7 fail alone, but 4 and 5 fail only together.
	passes := func(ids []int) bool {
		has := func(id int) bool { return slices.Contains(ids, id) }
		return !has(2) && !has(7) && !(has(4) && has(5))
	}
	among := func(ids ...int) []int {
		return slices.Collect(func(yield func(int) bool) { culprits(ids, passes, yield) })
	}
	if got := among(1, 2, 3, 4, 5, 6, 7); !slices.Equal(got, []int{2, 7}) {
		t.Errorf("found %v, want 2 and 7", got)
	}
	if got := among(3); got != nil {
		t.Errorf("found %v, although its second run has passed", got)
	}
}
