// Package clocks compares the wall clocks of a cluster's nodes, so that no node deletes data on the word of its own
// clock alone (design record 111). The active controller collects the clocks in a Poll, and each node keeps the result
// in a View.
package clocks

import (
	"odradek/core/contract"
	"odradek/core/record"
)

// ToleranceMs is the largest difference between two clocks that agree.
const ToleranceMs = 5 * 60 * 1000

// State is the result of comparing a node's clock with the other clocks of its cluster.
type State uint8

// A View stores one of the first four states. Wrong depends on the current time, so only View.Check returns it.
const (
	Alone    State = iota // no other node reports a clock, so the node trusts its own
	Awaited               // other nodes may report a clock, but too few of them have done so
	Disputed              // the clocks disagree, and no majority of them agrees
	Agreed                // a majority of the clocks has agreed on the time
	Wrong                 // the node's clock disagrees with that majority
)

// Pauses reports whether a node in this state must delete nothing because of its age.
func (s State) Pauses() bool { return s != Alone && s != Agreed }

// View is what one node knows about the time of its cluster. In the zero value, the node is Alone.
type View struct {
	State State
	// OriginMs is the agreed time at which this node's monotonic clock was zero. It is valid in the state Agreed. A
	// jump of the wall clock does not move it, so the node notices the jump before it acts on the new time.
	OriginMs int64
	// Controller is the active controller, and ControllerAheadMs is its result of AheadMs. Brokers report a wrong
	// clock for a controller, because clients ask only brokers for their health.
	Controller        record.NodeID
	ControllerAheadMs int64
}

func monoMs(now contract.Now) int64 { return int64(now.Mono / 1_000_000) }

// originOf returns what a wall clock showed when this node's monotonic clock was zero, if it shows wall now.
func originOf(wall record.UnixMillis, now contract.Now) int64 { return int64(wall) - monoMs(now) }

func agree(aMs, bMs int64) bool { return aMs-ToleranceMs <= bMs && bMs <= aMs+ToleranceMs }

// AheadMs returns how far a Wrong clock is ahead of the agreed time, which is negative if it is behind. It returns 0
// for any other clock. Here and in the other methods, now is the uncorrected reading of this node's clocks.
func (v View) AheadMs(now contract.Now) int64 {
	own := originOf(now.Wall, now)
	if v.State != Agreed || agree(own, v.OriginMs) {
		return 0
	}
	return own - v.OriginMs
}

// Check returns the state of this node's clock.
func (v View) Check(now contract.Now) State {
	if v.AheadMs(now) != 0 {
		return Wrong
	}
	return v.State
}

// Time returns the agreed time if this node's clock is Wrong, and otherwise its own. A timestamp from a clock that is
// behind would make the healthy nodes delete new data.
func (v View) Time(now contract.Now) record.UnixMillis {
	return now.Wall - record.UnixMillis(v.AheadMs(now))
}

// Prepare validates a produced batch. It accepts timestamps by this node's clock as well as by the agreed time, which
// is outdated for a moment when all clocks step together, and wrong if most clocks are.
func (v View) Prepare(pr *record.Preparer, p *record.Policy, now contract.Now, data []byte,
	frame record.FrameID) (record.Batch, *record.Refusal) {
	pr.ClockAheadMs = v.AheadMs(now)
	return pr.Prepare(p, v.Time(now), data, frame)
}

// adopt applies the result of a comparison. A comparison without a majority does not refute an earlier agreement.
func (v *View) adopt(state State, originMs int64) {
	inconclusive := state == Awaited || state == Disputed
	if !inconclusive || v.State != Agreed {
		v.State, v.OriginMs = state, originMs
	}
}
