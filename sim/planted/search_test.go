package main

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// In this simulator, seed 3 fails without a bug, and seed 5 only with two bugs at once.
func fakeFailure(names []string, seed int) *finding {
	has := func(name string) bool { return slices.Contains(names, name) }
	switch {
	case has("unnamed") && seed%7 == 0:
		return &finding{seed: seed, oracle: "L1"}
	case seed == 3, seed == 5 && has("rare") && has("missed"), seed == 400 && has("rare"),
		seed == 200 && has("hidden") && !has("missed"), seed == 9000 && has("recorded"), seed == 9 && has("stale"):
		return &finding{seed: seed, oracle: "R1"}
	}
	return nil
}

func TestSearchConfirmsEachBugAlone(t *testing.T) {
	want := map[string]int{"rare": 400, "hidden": 200, "recorded": 9000, "stale": 9, "missed": -1, "unnamed": -1}
	got, runs := map[string]int{}, 0
	s := &search{baseline: map[int]*finding{}, functions: map[string][]string{"hidden": {"f"}, "missed": {"f"}}}
	s.report = func(v *verdict) error {
		if got[v.bug.name] = -1; v.fine() {
			got[v.bug.name] = v.caught.seed
		}
		return nil
	}
	s.run = func(active []*verdict, first, last int) (found *finding, _ error) {
		var names []string
		for _, v := range active {
			names = append(names, v.bug.name)
		}
		for seed := first; seed <= last && found == nil; seed++ {
			found, runs = fakeFailure(names, seed), runs+1
		}
		return found, nil
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		v := &verdict{bug: &bug{name: name, oracles: []string{"R1"}}, limit: 500}
		s.open = append(s.open, v)
		if err := s.tryRecorded(v, 9000); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.sweep(t.Context(), time.Hour); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v (%v), want %v", got, err, want)
	}
	if separately := 400 + 200 + 2*500; runs >= separately {
		t.Errorf("the search took %d runs, and separate sweeps take %d", runs, separately)
	}
}
