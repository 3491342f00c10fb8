package sim

import (
	"testing"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// TestRights runs seeds in which a guest comes and goes by what ACLs allow.
func TestRights(t *testing.T) {
	t.Parallel()
	shared, ran := cluster.NewCodec(), 0
	for seed := uint64(0); ran < 20; seed++ {
		o := scenario.Draw(seed, brief)
		rights := 0
		for _, c := range o.Clients {
			rights += c.Rights
		}
		if rights == 0 {
			continue
		}
		ran++
		if r := Run(cluster.Config{Options: o, Codec: shared}); r.Outcome != cluster.OK {
			t.Errorf("seed %d: %v: %s: %s", seed, r.Outcome, r.Oracle, r.Found)
		}
	}
}
