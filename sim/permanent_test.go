package sim

import (
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// These seeds failed with Options.PermanentFaults, which TestSeedsThatFailed turns off for most seeds.
func TestSeedsThatFailedWithPermanentFaults(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		profile string
		seed    uint64
		shows   string
	}{
		{scenario.Duel, 1297, "a producer keeps dialing two leaders that never respond"},
		{scenario.Change, 1427, "the fetches of one throttled partition fail, and starve another partition"},
		{scenario.Change, 1648, "one record restores the last known leader's directory and elects that replica"},
		{scenario.Txns, 90, "all members of a group wait for the JoinGroup responses of a frozen coordinator"},
	} {
		o := scenario.Draw(c.seed, scenario.Profile{Name: c.profile, Rate: scenario.Usual})
		if r := Run(cluster.Config{Options: o}); r.Outcome != cluster.OK || !o.PermanentFaults {
			t.Errorf("%s %d, where %s: permanent faults=%t: %s: %s", c.profile, c.seed, c.shows, o.PermanentFaults,
				r.Oracle, r.Found)
		}
	}
}
