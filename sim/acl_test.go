package sim

import (
	"testing"

	"odradek/internal/checks/need"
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

// TestDrillWithGroupACLs runs seeds whose drill authorizes requests through groups.
func TestDrillWithGroupACLs(t *testing.T) {
	t.Parallel()
	shared := cluster.NewCodec()
	counts := map[string]int{scenario.Brief: need.Count(2, 12), scenario.Cluster: need.Count(0, 12)}
	for name, count := range counts { // any order: the runs are independent
		profile := scenario.Profile{Name: name, Rate: scenario.Usual}
		for seed := uint64(0); count > 0; seed++ {
			o := scenario.Draw(seed, profile)
			if !o.GroupACLs() || !o.Drills() {
				continue
			}
			count--
			t.Logf("profile %s, seed %d", name, seed)
			if r := Run(cluster.Config{Options: o, Codec: shared}); r.Outcome != cluster.OK {
				t.Errorf("profile %s, seed %d: %v: %s: %s", name, seed, r.Outcome, r.Oracle, r.Found)
			}
		}
	}
}
