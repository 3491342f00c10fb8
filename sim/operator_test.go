package sim

import (
	"testing"

	"odradek/sim/mark"
	"odradek/sim/scenario"
)

func TestOperatorSeeds(t *testing.T) {
	t.Parallel()
	r := sweepOf(t, scenario.Profile{Name: scenario.Operator, Rate: scenario.Usual}, 24)
	r.wants(t, []mark.Mark{mark.CacheRewritten, mark.WrongNodeReached}, []scenario.FaultKind{
		scenario.RestoredBackup, scenario.RestoredSnapshot, scenario.WipedInService, scenario.FailedWriteback,
		scenario.FilledDisk, scenario.CleanupJob, scenario.SegmentRemoved, scenario.LimitedBandwidth,
		scenario.SwappedAddresses, scenario.StaleDNS, scenario.ReadinessRollout, scenario.RollingChange,
		scenario.WrongClock,
	})
}
