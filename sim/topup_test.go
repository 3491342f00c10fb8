package sim

import (
	"slices"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Every seed of the standard profile has its share of faults, whatever its kinds draw and find.
func TestFaultsOfEverySeed(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	seeds := need.Count(20, 120)
	shared := cluster.NewCodec()
	var faults, events []int
	for seed := range uint64(seeds) {
		o := scenario.Draw(seed, scenario.Standard)
		for k := range o.Faults {
			if seed%2 == 1 { // by itself each kind would strike hardly ever
				o.Faults[k] *= 50
			}
		}
		r := Run(cluster.Config{Options: o, Codec: shared, BlackBox: true})
		if r.Outcome != cluster.OK {
			t.Fatalf("seed %d: %v: %s: %s", seed, r.Outcome, r.Oracle, r.Found)
		}
		faults, events = append(faults, r.FaultCount()), append(events, r.Events)
	}
	slices.Sort(faults)
	slices.Sort(events)
	t.Logf("%d seeds: faults least %d, median %d; events least %d, median %d, most %d", seeds, faults[0], faults[seeds/2], events[0], events[seeds/2], events[seeds-1])
	if least := scenario.Standard.FaultsLeast(); faults[0] < least || least < 20 {
		t.Errorf("a seed has %d faults, and each is to have %d", faults[0], least)
	}
	if quiet := (scenario.Profile{Name: scenario.Single, Rate: scenario.Low}).FaultsLeast(); quiet != 0 {
		t.Errorf("--rate low has %d faults or more in each seed", quiet)
	}
}
