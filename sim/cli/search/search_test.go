package search

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"odradek/sim"
	"odradek/sim/scenario"
)

var brief = scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual}

// probed returns how many of 100 chosen seeds have probers, which an eighth of all seeds have.
func probed(t *testing.T, v *Coverage, eventsWithProbers int) (count int) {
	s, seen := New(v, brief, &Range{Last: 1 << 20}), map[uint64]bool{}
	for range 100 {
		seed, _ := s.Next()
		if seen[seed] || seed >= v.NextSeed {
			t.Fatalf("seed %d is repeated, or a later search would repeat it", seed)
		}
		seen[seed] = true
		o, r := scenario.Draw(seed, brief), sim.Result{Events: typicalEvents}
		if o.Probes() {
			count, r.Events = count+1, eventsWithProbers
		}
		s.Add(&o, &r)
	}
	return count
}

func TestSearchPrefersRareAndCheapTraits(t *testing.T) {
	cheap, costly := probed(t, NewCoverage(), typicalEvents), probed(t, NewCoverage(), 100*typicalEvents)
	if cheap < 30 || costly > cheap/2 {
		t.Errorf("%d runs have probers, and %d if these are slow", cheap, costly)
	}
}

func TestCoverageSurvivesInAFile(t *testing.T) {
	path, v := filepath.Join(t.TempDir(), "coverage.json"), NewCoverage()
	probed(t, v, 1)
	if err := v.Save(path); err != nil {
		t.Fatal(err)
	}
	if got, err := Load(path); err != nil || !reflect.DeepEqual(got, v) {
		t.Errorf("the file has another coverage: %v", err)
	}
	for _, text := range []string{"notes", "{}", `{"format":2,"traits":{},"marks":{}}`,
		`{"format":1,"traits":{"a":null},"marks":{}}`, `{"format":1,"traits":{},"marks":{"a":-1}}`} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(path); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestOldCountsDecay(t *testing.T) {
	const year = 1000 * rememberedRuns
	coverage := func(runs uint) *Coverage {
		counts := func() map[string]uint { return map[string]uint{"common": runs / 2, "rare": 1} }
		return &Coverage{Marks: counts(),
			Traits: map[string]*Trait{"profile brief": {Runs: runs, With: counts(), Marks: counts()}}}
	}
	for runs, want := range map[uint]uint{year: rememberedRuns, 10: 10} {
		if got := New(coverage(runs), brief, &Range{}).Coverage; !reflect.DeepEqual(got, coverage(want)) {
			t.Errorf("%d runs: got %+v, want %d runs", runs, got.Traits["profile brief"], want)
		}
	}
}

func TestSaveKeepsLinkAndMode(t *testing.T) {
	target, link := filepath.Join(t.TempDir(), "target"), filepath.Join(t.TempDir(), "link")
	if err := errors.Join(os.WriteFile(target, []byte("\n"), 0o600), os.Symlink(target, link)); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(link); err != nil {
		t.Errorf("a blank file is rejected: %v", err)
	}
	if err := NewCoverage().Save(link); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(target); err != nil || info.Size() == 1 || info.Mode().Perm() != 0o600 {
		t.Errorf("the target was not updated, or has another mode: %v", err)
	}
}
