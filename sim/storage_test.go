package sim

import (
	"fmt"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

func TestStorageFaultsAreSurvived(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		seed    uint64
		reaches mark.Mark
	}{
		{41, mark.Salvaged},
		{16, mark.SeveralReplicasCorrupt},
		{215, mark.MarkerCorrupt},
		{2, mark.LogEndDamaged},
		{6, mark.LogEndDamaged},
	} {
		t.Run(fmt.Sprint(c.seed), func(t *testing.T) {
			t.Parallel()
			o := scenario.Draw(c.seed, scenario.Profile{Name: scenario.Storage, Rate: scenario.Usual})
			if r := Run(cluster.Config{Options: o}); r.Outcome != cluster.OK {
				t.Errorf("%s: %s", r.Oracle, r.Found)
			} else if !r.Marks[c.reaches] {
				t.Errorf("the run does not reach %q: choose another seed", mark.Names[c.reaches])
			}
		})
	}
}

// In this seed, a tier job carries a metadata image with two users whose masked names sort in the other order.
func TestReplayWithMaskedUsersInAJob(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	o := scenario.Draw(137001179, scenario.Profile{Name: scenario.Tier, Rate: scenario.Usual})
	if r := Run(cluster.Config{Options: o, Shadow: true}); r.Outcome != cluster.OK {
		t.Errorf("%s: %s", r.Oracle, r.Found)
	}
}
