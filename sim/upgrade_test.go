package sim

import (
	"slices"
	"testing"

	"odradek/core"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// sameRelease uses the current code in place of an earlier release, because tests cannot build another one.
type sameRelease struct{}

func (sameRelease) Commit() string { return "today" }

func (sameRelease) Runs(string, int16) bool { return true }

func (sameRelease) Start(func() record.UnixMillis) (scenario.Core, scenario.Wire) {
	return core.New(), cluster.CurrentWire{}
}

var upgradeProfile = scenario.Profile{Name: scenario.Upgrade, Rate: scenario.Usual, Release: sameRelease{}}

// Only a node on the earlier release is upgraded, and only an upgraded node rolls back. Feature levels are upgraded
// only in scenarios without rollbacks.
func TestInstallsAlternate(t *testing.T) {
	for seed := range uint64(300) {
		o := scenario.Draw(seed, upgradeProfile)
		upgraded, last := make([]bool, len(o.Nodes)), Time(0)
		for _, in := range o.Upgrade.Installs {
			if in.Back != upgraded[in.Node] || in.At <= last || in.At >= o.Safety || in.Back && o.Upgrade.Finalizes {
				t.Fatalf("seed %d: %+v of %+v, in %s", seed, in, o.Upgrade, o.Safety)
			}
			upgraded[in.Node], last = !in.Back, in.At
		}
		if len(o.Nodes) < 2 || last == 0 {
			t.Fatalf("seed %d: %d nodes, %+v", seed, len(o.Nodes), o.Upgrade)
		}
	}
}

func TestMixedReleases(t *testing.T) {
	var sum Result
	for seed, left := uint64(0), 3; left > 0; seed++ {
		o := scenario.Draw(seed, upgradeProfile)
		if o.Upgrade.Like != scenario.Duel ||
			!slices.ContainsFunc(o.Upgrade.Installs, func(in scenario.Install) bool { return in.Back }) {
			continue // Use only duel scenarios, because they are short.
		}
		left--
		r := Run(cluster.Config{Options: o})
		if r.Outcome != cluster.OK {
			t.Errorf("seed %d: %s: %s", seed, r.Oracle, r.Found)
		}
		for m, reached := range r.Marks {
			sum.Marks[m] = sum.Marks[m] || reached
		}
	}
	sum.wants(t, []mark.Mark{mark.TwoReleases, mark.WentBack, mark.ReleaseLeads, mark.TodayLeads, mark.ReleaseControls,
		mark.TodayControls}, nil)
}
