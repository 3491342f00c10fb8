package cluster

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/simnet"
)

// WrongClock is an error of days in a node's wall clock.
type WrongClock struct {
	By    record.UnixMillis
	Since Time // when the clock was last right
	Until Time
	Life  uint32 // if not 0, only this process of the node has the error
}

// clockError returns how far a WrongClock has moved the node's clock at the moment.
func (n *Node) clockError() record.UnixMillis {
	if c := n.WrongClock; n.W.Now < c.Until && (c.Life == 0 || c.Life == n.Life) {
		return c.By
	}
	return 0
}

// Set replaces the error of a clock at the time now.
func (c *WrongClock) Set(next WrongClock, now Time) {
	next.Since = now
	if now < c.Until {
		next.Since = c.Since
	}
	*c = next
}

// mayTrustWrongClock reports whether the node may use its wrong clock for data that is kept for periodMs. That is so if
// it is alone, and has waited for that period.
func (n *Node) mayTrustWrongClock(periodMs int64) bool {
	return len(n.W.Nodes) == 1 && int64((n.W.Now-n.WrongClock.Since)/Millisecond)+1 >= periodMs
}

// checkOwnClockIsValid checks that a broker whose clock the other nodes contradict accepts a record with the time of
// that clock (oracle clock). The broker cannot know which time is right.
func (n *Node) checkOwnClockIsValid() {
	now, policy := n.systemTime(), record.DefaultPolicy()
	if n.P.clock.AheadMs(now) == 0 {
		return
	}
	policy.TimestampBeforeMaxMs = policy.TimestampAfterMaxMs
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	builder.Append(now.Wall, nil, nil, nil)
	batch, _ := builder.Build(nil)
	if _, refusal := n.P.clock.Prepare(&n.P.prepare, &policy, now, batch.Data, record.NoFrame); refusal != nil {
		n.W.Fail(Liveness, "clock", fmt.Sprintf("%s rejects a record with the time of its own clock: %s", n.Name,
			refusal.Message))
	}
}

// systemTime returns the uncorrected reading of the node's clocks.
func (n *Node) systemTime() contract.Now {
	return contract.Now{Mono: n.mono(), Wall: n.rightWall() + n.clockError()}
}

// wall returns the time as the node's process sees it, after the correction by the other nodes' clocks.
func (n *Node) wall() record.UnixMillis {
	if n.P == nil {
		return n.rightWall() + n.clockError()
	}
	return n.P.clock.Time(n.systemTime())
}

// ExpiryPaused reports whether the last step of the node's process ran with deletion by time paused.
func (n *Node) ExpiryPaused() bool { return !n.P.Core.Released() && n.P.Core.ExpiryPaused() }

// resumesWithin is how long a broker may keep deletion by time paused without a cause.
const resumesWithin = 5 * Second

// checkClock runs after each step of a current core. A compaction must not use a wrong time, which would remove
// tombstones early (oracle R9), and a pause must have a cause (oracle clock). The other oracles take the pause from the
// core, so they rely on the second check.
func (n *Node) checkClock() {
	w, p := n.W, n.P
	for i := range p.Fx.Jobs {
		job := &p.Fx.Jobs[i]
		if job.Kind != contract.JobCompact || n.clockError() == 0 {
			continue
		}
		ignoresJump := len(w.Nodes) == 1 && job.Compact.Now < n.rightWall()+n.clockError()/2
		if !ignoresJump && !n.mayTrustWrongClock(job.Compact.RetentionMs) {
			w.Fail(Correctness, "R9", fmt.Sprintf("%s began a compaction although its clock is wrong", n.Name))
		}
	}
	p.clock = p.Core.Clock.View
	if !n.ExpiryPaused() || !n.Cfg.Broker || w.Phase == PhaseSafety || n.clockError() != 0 ||
		slices.ContainsFunc(w.Nodes, (*Node).withholdsClock) {
		p.pausedWithCause = w.Now
	}
	if w.Now-p.pausedWithCause > resumesWithin {
		w.Fail(Liveness, "clock", fmt.Sprintf("%s still pauses deletion by time, although its clock is right and "+
			"all nodes are running", n.Name))
	}
}

// withholdsClock reports whether a node may keep the others from agreeing on the time.
func (n *Node) withholdsClock() bool {
	isCutOff := max(n.Shut[simnet.Client], n.Shut[simnet.Server], n.PausedUntil) > n.W.Now
	if n.W.Newest != nil {
		b, isRegistered := n.W.Newest.Broker(n.Self())
		isCutOff = isCutOff || isRegistered && b.Fenced // The controller misses its heartbeats.
	}
	isWrongWithoutMajority := n.clockError() != 0 && len(n.W.Nodes) < 3
	return !n.Serving() || n.Forked || isCutOff || isWrongWithoutMajority
}

// KnowsAgreedTime reports whether the node's process has learned the time on which a majority of the clocks agrees.
func (n *Node) KnowsAgreedTime() bool { return n.P != nil && n.P.clock.OriginMs != 0 }
