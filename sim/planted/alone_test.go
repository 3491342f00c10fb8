package main

import (
	"testing"

	"odradek/sim"
	"odradek/sim/cluster"
)

// TestAlone checks that --alone passes if no seed fails with the bug's oracles disabled, and that it otherwise reports
// the lowest failing seed.
func TestAlone(t *testing.T) {
	for _, c := range []struct {
		failsFrom int
		want      string
		fine      bool
	}{
		{20, "alone: 20 seeds pass with the bug's oracles disabled; those oracles detect it in 4 of the seeds", true},
		{7, "NOT ALONE: oracle T4 also detects the bug in seed 7, after 2 seeds in which only the bug's own oracles " +
			"did: it stands", false},
	} {
		for _, jobs := range []int{1, 3} {
			u := tallySeeds(20, jobs, func(seed int, _ *cluster.Codec) sim.Result {
				if seed >= c.failsFrom {
					return sim.Result{Outcome: sim.Liveness, Oracle: "T4", Found: "it stands"}
				}
				return sim.Result{Silenced: seed%5 == 0}
			})
			v := verdict{bug: &bug{class: easy}, caught: &finding{}, alone: &u}
			if u.String() != c.want || v.fine() != c.fine {
				t.Errorf("%d jobs: %q, fine: %t; want %q", jobs, u.String(), v.fine(), c.want)
			}
		}
	}
}
