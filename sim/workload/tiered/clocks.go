package tiered

import (
	"fmt"

	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

const dayMs = 24 * 3600 * 1000

// trueTime returns the time that a correct clock shows.
func trueTime(w *cluster.World) record.UnixMillis {
	return scenario.WallBase + record.UnixMillis(w.Now/millisecond)
}

// jumpClocks sets the wall clock of one node at a time forward or back by days, and corrects it after a while.
func (r *run) jumpClocks(s *script) {
	for s.SleepUpTo(second); r.inFaultPhase(); s.SleepUpTo(second) {
		n, days := scenario.Pick(s.rng, r.w.Nodes...), scenario.Pick[record.UnixMillis](s.rng, -30, -2, 2, 30)
		n.Skew += days * dayMs
		r.w.Note(n.Name, fmt.Sprintf("the wall clock jumps by %d days", days))
		r.w.Reach(mark.TierClockJumped)
		s.SleepUpTo(2 * second)
		n.Skew -= days * dayMs
		r.w.Note(n.Name, "the wall clock is corrected")
	}
}
