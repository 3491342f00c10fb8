package inject

import (
	"odradek/core/contract"
	"odradek/sim/cluster"
)

// offsetsLate is Hardships.LateAnswers for questions about offsets: a group moves on during few of them.
const offsetsLate = 2

// delayQuestion may hold up the answer to a question about a transaction. If it is asked for offsets,
// their program stands still as long, and may lose its place in the group.
func (w *Injector) delayQuestion(n *cluster.Node, call *contract.Call, id string, offsets bool) {
	every := w.Opt.Hardships.LateAnswers
	if every == 0 || w.Phase != cluster.PhaseSafety || w.Now < w.Opt.Settles {
		return
	}
	if offsets {
		every = offsetsLate
	}
	for _, l := range n.P.Peers {
		if l.To != call.Node || l.Lane != call.Lane || l.Ch == nil || w.lateAnswer.IntN(every) > 0 {
			continue
		}
		d := 500*Millisecond + Time(w.lateAnswer.N(uint64(1500*Millisecond)))
		w.Note(n.Name, "receives the coordinator's response for transactional ID "+id+" after a delay of "+d.String())
		l.Ch.Stall(true, d)
		if offsets {
			w.ClientHooks.PauseProducer(id, d)
		}
	}
}

// holdRequests keeps what clients send on their connections to a sleeping coordinator until its sleep
// is as good as over: it is read then, though they have hung up and turned to its successor.
func holdRequests(n *cluster.Node, d Time) {
	for _, ch := range n.W.OpenLinks() {
		if ch.Node == n && ch.From == nil {
			ch.Stall(false, max(d-Millisecond, n.PausedUntil-n.W.Now))
		}
	}
}

// What brings the races of races.go about, where faults that fall by time seldom do.
