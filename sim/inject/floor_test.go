package inject_test

import (
	"testing"

	"odradek/core/logdir"
	"odradek/internal/checks/need"
	"odradek/sim"
	"odradek/sim/inject"
	"odradek/sim/scenario"
)

// A coordinator may write the batch that takes its log directory below the floor.
func TestCoordinatorUsesItsLastFreeSpace(t *testing.T) {
	need.Slow(t)
	inject.LeaveFree(t, logdir.GroupFloor+500)
	for seed, runs := uint64(0), 0; runs < 12; seed++ {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Operator, Rate: scenario.Usual})
		if o.Faults[scenario.FilledDisk] == 0 {
			continue
		}
		runs++
		if r := sim.Run(sim.Config{Options: o}); r.Outcome != sim.OK {
			t.Errorf("seed %d: %s: %s", seed, r.Oracle, r.Found)
		}
	}
}
