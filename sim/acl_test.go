package sim

import (
	"testing"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// TestACLChanges runs seeds in which ACLs repeatedly grant and revoke a client's access.
func TestACLChanges(t *testing.T) {
	t.Parallel()
	shared, ran := cluster.NewCodec(), 0
	for seed := uint64(0); ran < 20; seed++ {
		o := scenario.Draw(seed, brief)
		changes := 0
		for _, c := range o.Clients {
			changes += c.Rights
		}
		if changes == 0 {
			continue
		}
		ran++
		if r := Run(cluster.Config{Options: o, Codec: shared}); r.Outcome != cluster.OK {
			t.Errorf("seed %d: %v: %s: %s", seed, r.Outcome, r.Oracle, r.Found)
		}
	}
}
