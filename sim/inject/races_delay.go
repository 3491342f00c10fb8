package inject

import (
	"odradek/core/contract"
	"odradek/sim/cluster"
)

// This file provokes the race conditions of races.go, which randomly timed faults seldom reach.

// offsetCommitDelayOneIn replaces Hardships.LateAnswers for the verification of offset commits. These are delayed more
// often, because a group seldom rebalances during one.
const offsetCommitDelayOneIn = 2

// delayVerification may delay the response to a transaction verification. For an offset commit, it pauses the
// application for the same time, so that it may lose its group membership.
func (w *Injector) delayVerification(n *cluster.Node, call *contract.Call, id string, offsets bool) {
	every := w.Opt.Hardships.LateAnswers
	if every == 0 || w.Phase != cluster.PhaseSafety || w.Now < w.Opt.Settles {
		return
	}
	if offsets {
		every = offsetCommitDelayOneIn
	}
	for _, l := range n.P.Peers {
		if l.To != call.Node || l.Lane != call.Lane || l.Ch == nil || w.lateResponseRNG.IntN(every) > 0 {
			continue
		}
		d := 500*Millisecond + Time(w.lateResponseRNG.N(uint64(1500*Millisecond)))
		w.Note(n.Name, "receives the coordinator's response for transactional ID "+id+" after a delay of "+d.String())
		l.Ch.Stall(true, d)
		if offsets {
			w.ClientHooks.PauseProducer(id, d)
		}
	}
}

// holdRequests delays clients' requests to a paused coordinator until the pause is almost over. The coordinator then
// reads them although the clients have disconnected and moved to its successor.
func holdRequests(n *cluster.Node, d Time) {
	for _, ch := range n.W.OpenLinks() {
		if ch.Node == n && ch.From == nil {
			ch.Stall(false, max(d-Millisecond, n.PausedUntil-n.W.Now))
		}
	}
}
