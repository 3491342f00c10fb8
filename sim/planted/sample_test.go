package main

import (
	"maps"
	"slices"
	"testing"

	"odradek/sim/scenario"
)

func TestSampleRotatesThroughQuickBugs(t *testing.T) {
	bugs := []bug{{name: "a"}, {name: "b"}, {name: "c"}, {name: "canary", class: harmless}}
	for i := range bugs {
		bugs[i].profile = scenario.Brief
	}
	seen := map[string]bool{}
	for turn := range uint64(20) {
		got := sample(bugs, 2, turn)
		if len(got) != 3 || got[0].name == got[1].name || got[2].name != "canary" {
			t.Fatalf("turn %d selects %v, expected two bugs and the canary", turn, got)
		}
		seen[got[0].name] = true
	}
	if names := slices.Sorted(maps.Keys(seen)); !slices.Equal(names, []string{"a", "b", "c"}) {
		t.Errorf("the samples begin with %v, expected a, b and c", names)
	}
}
