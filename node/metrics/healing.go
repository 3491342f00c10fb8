package metrics

import "odradek/internal/base/trouble"

// healing exports the status of self-healing. Only the healer exports the gauges, so each has one series per cluster.
func (s *scrape) healing(h *trouble.Healing) {
	if h == nil {
		return
	}
	s.counter("odradek_healing_started_moves_total",
		"Partition reassignments that self-healing has started on this broker.", h.Started)
	if h.Standby {
		return
	}
	for _, state := range []string{"idle", "moving", "paused", "reporting"} {
		s.gauge("odradek_healing_state", "1 for the current state of self-healing, and 0 for the other states.",
			flag(h.State == state), "state", state)
	}
	s.gauge("odradek_healing_blocked", "1 if self-healing cannot repair a problem until an operator acts, otherwise 0.",
		flag(h.Blocked))
	s.gauge("odradek_healing_proposed_moves",
		"Number of reassignments that self-healing would start if self.healing.mode were not report.",
		int64(h.Proposed))
	s.gauge("odradek_healing_overrides",
		"Number of entries in self.healing.overrides, each of which suspends a goal for a broker or a topic.",
		int64(h.Overrides))
}
