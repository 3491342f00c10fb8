package lifecycle

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
)

// A node that lacks CPU time looks dead to the short failover timeouts, and a failover would add to the load. Such a
// node notices that its timers keep firing late, and extends the timeouts by a grace period (design record 8).

const (
	minLatenessMs    = 25
	overloadWindowMs = 10_000
	overloadSamples  = 5  // a few pauses are not an overload
	gracePerLateness = 20 // a heartbeat waits for the CPU several times, on both nodes
	overloadLogMs    = 60_000
)

type overload struct {
	late       []lateTimer // within the window, oldest first
	graceMs    int64
	controller lateTimer // the grace period that the active controller has last reported
	logAtMs    int64

	deadline  int64 // of the next timer after the last step, in nanoseconds
	notBefore int64 // no timer that is due now could have fired earlier
}

type lateTimer struct{ atMs, ms int64 }

// observe records that a timer has fired.
func (o *overload) observe(dueMs, nowMs int64) {
	count := len(o.late)
	// The timers that one pause has delayed count once.
	isLate := nowMs-dueMs >= minLatenessMs && (count == 0 || dueMs >= o.late[count-1].atMs)
	if !isLate && (count == 0 || nowMs-o.late[0].atMs <= overloadWindowMs) {
		return
	}
	o.late = slices.DeleteFunc(o.late, func(t lateTimer) bool { return nowMs-t.atMs > overloadWindowMs })
	if isLate {
		o.late = append(o.late, lateTimer{nowMs, nowMs - dueMs})
	}
	o.graceMs = 0
	if len(o.late) >= overloadSamples {
		for _, t := range o.late {
			o.graceMs = max(o.graceMs, gracePerLateness*t.ms)
		}
	}
}

// TrackDeadline notices a timer that the last step has set in the past. Such a timer is late only from that step on.
// Call it before the clock advances.
func (l *Lifecycle) TrackDeadline() {
	due, ok := l.Timers.Next()
	if !ok {
		due = math.MaxInt64
	}
	o := &l.overload
	if due < o.deadline {
		o.notBefore = max(o.notBefore, min(o.deadline, int64(l.Now.Mono)))
	}
	o.deadline = due
}

// ObserveTimers updates the grace period. Call it before the timers that are due fire.
func (l *Lifecycle) ObserveTimers() {
	due, ok := l.Timers.Next()
	if !ok || l.metadata.Quorum == nil {
		return
	}
	o := &l.overload
	o.observe(max(due, o.notBefore)/1_000_000, l.NowMs())
	l.metadata.SetGrace(l.sharedGraceMs())
	if l.GraceMs() >= l.Config.Replication.SessionMs && l.NowMs() >= o.logAtMs {
		o.logAtMs = l.NowMs() + overloadLogMs
		l.Note(contract.NoteOverloaded, env.Number("late-ms", o.graceMs/gracePerLateness),
			env.Number("grace-ms", l.GraceMs()))
	}
}

// GraceMs returns the time by which this node's load extends the failover timeouts.
func (l *Lifecycle) GraceMs() int64 { return controller.LimitGrace(l.Config, l.overload.graceMs) }

// sharedGraceMs is like GraceMs, but also considers the load of the active controller.
func (l *Lifecycle) sharedGraceMs() int64 {
	if c := l.overload.controller; l.NowMs()-c.atMs <= overloadWindowMs {
		return max(l.GraceMs(), controller.LimitGrace(l.Config, c.ms))
	}
	return l.GraceMs()
}
