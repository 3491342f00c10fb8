package sim

import (
	"testing"

	"odradek/core/logdir"
	"odradek/internal/testkit/need"
	"odradek/sim/scenario"
)

// A coordinator may write the batch that takes its log directory below the floor.
func TestCoordinatorUsesItsLastFreeSpace(t *testing.T) {
	need.Slow(t)
	for seed, runs := uint64(0), 0; runs < 12; seed++ {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Operator, Rate: scenario.Usual})
		if o.Faults[scenario.FilledDisk] == 0 {
			continue
		}
		runs++
		o.FreeInShortage = logdir.GroupFloor + 500
		if r := Run(Config{Options: o}); r.Outcome != OK {
			t.Errorf("seed %d: %s: %s", seed, r.Oracle, r.Found)
		}
	}
}
