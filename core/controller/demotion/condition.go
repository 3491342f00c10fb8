package demotion

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/record"
)

// Condition classifies the waits for a disk or a link.
type Condition int8

// The conditions, from best to worst.
const (
	Normal Condition = iota
	Slow
	Stalled
)

const (
	// stallMarginMs exceeds the session timeout, so that a dead broker is fenced before it counts as stalled.
	stallMarginMs = 500
	// cpuWaits is how often an operation waits for a CPU, each time for about as long as a timer does.
	cpuWaits = 4
)

// Thresholds separate the conditions.
type Thresholds struct{ SlowMs, StallMs int64 }

// ThresholdsOf returns the configured thresholds.
func ThresholdsOf(n *config.Node) Thresholds {
	return Thresholds{SlowMs: n.DemotionSlowMs, StallMs: n.Replication.SessionMs + stallMarginMs}
}

// Classify returns the condition, and the wait that shows it. lateMs is Report.LateMs of the brokers involved.
func (t Thresholds) Classify(w Waits, lateMs int32) (c Condition, ms int32) {
	switch cpu := cpuWaits * int64(lateMs); {
	case int64(w.OpenMs-w.BusyMs)-cpu >= t.StallMs:
		return Stalled, w.OpenMs
	case int64(min(w.MedianMs, w.RecentMs))-cpu >= t.SlowMs:
		return Slow, w.MedianMs
	}
	return Normal, 0
}

// Suspects reports whether a recent wait was long enough that the condition may soon be slow or stalled.
func (t Thresholds) Suspects(w Waits) bool { return int64(w.RecentMs) >= min(t.SlowMs, stallMarginMs) }

// Describe returns the predicate of a sentence about a disk or a link that is not normal.
func (c Condition) Describe(ms int32) string {
	if c == Stalled {
		return "is stalled"
	}
	return fmt.Sprintf("is slow (%d ms)", ms)
}

// Status is what a broker knows about its own waits and about demotions. A Status never changes.
type Status struct {
	Self       record.NodeID
	Report     Report
	Thresholds Thresholds
	Demoted    *Demotion // of all brokers, or nil
	Overload   *Overload // nil unless the controller has stopped demoting for slowness

	Maintenance bool // broker.demoted is set for this broker
	Withdrawn   bool // see env.Env.Withdrawn
	// FencedAfterMs is the time without a step after which other brokers lead this broker's partitions. It is 0 if
	// there is no other broker, or if demotion is disabled.
	FencedAfterMs int64
}

// Waits reports whether this broker is or may soon be involved in a slow wait.
func (s *Status) Waits() bool {
	isSuspect := func(d Disk) bool { return s.Thresholds.Suspects(d.Waits) }
	return s.Overload != nil || slices.ContainsFunc(s.Report.Disks, isSuspect)
}
