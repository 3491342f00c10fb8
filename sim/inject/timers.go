package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// timer is an actor that calls a function once.
type timer func()

// Wake implements cluster.Actor.
func (t timer) Wake() { t() }

// later runs the next step of a fault after a delay, unless fault injection has ended by then.
func (w *Injector) later(delay Time, step func()) {
	w.WakeAt(w.Now+delay, w.AddActor(timer(func() {
		if w.Phase == cluster.PhaseSafety {
			step()
		}
	})))
}

// pollEvery is how often a fault checks a condition that it waits for.
const pollEvery = 50 * Millisecond

// poll calls done periodically until it returns true or fault injection ends.
func (w *Injector) poll(done func() bool) {
	w.later(pollEvery, func() {
		if !done() {
			w.poll(done)
		}
	})
}

// cutPower makes a node lose power, whether or not a process runs on it.
func cutPower(n *cluster.Node) {
	if !n.Strike(scenario.PowerLoss) {
		n.LosePower()
		n.Cut = false
	}
}

// delayStartIfDown reports whether a node must not start yet, and schedules its next attempt.
func (w *Injector) delayStartIfDown(n *cluster.Node) bool {
	if w.Now >= n.DownUntil {
		return false
	}
	w.After(pollEvery, cluster.Event{Kind: cluster.EvStart, Who: n.ID, Life: n.Life})
	return true
}
