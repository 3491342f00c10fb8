package sim

import "odradek/core/contract"

// What brings the races of races.go about, where faults that fall by time seldom do.

// drawRaces adds it to some worlds of transactions with several nodes.
func drawRaces(o *Options) {
	if o.Txns.Version == 0 || len(o.Nodes) == 1 {
		return
	}
	rng := Source(o.Seed, ForRaces)
	o.Hardships.LateAnswers = Pick(&rng, 0, 0, 6)
	if len(o.Nodes) > 2 && rng.IntN(3) == 0 {
		o.loseCoordinator(Between(&rng, 1, 20))
	}
}

// loseCoordinator makes a world in which a coordinator sleeps or is cut off for long, at its nth write.
// The other nodes are left alone, so that they must get on without it.
func (o *Options) loseCoordinator(nth int) {
	for k := range o.Faults {
		switch FaultKind(k) {
		case ConnReset, ReplyLost, ClockJump, ClockSkew:
		default:
			o.Faults[k] = 0
		}
	}
	o.Aims = []Aim{{At: OnCoordinate, Nth: nth, Whom: WhoActs, After: 1, Sleep: true}}
}

// offsetsLate is Hardships.LateAnswers for questions about offsets: a group moves on during few of them.
const offsetsLate = 2

// delayQuestion may hold up the answer to a question about a transaction. If it is asked for offsets,
// their program stands still as long, and may lose its place in the group.
func (w *Injector) delayQuestion(n *Node, call *contract.Call, id string, offsets bool) {
	every := w.Opt.Hardships.LateAnswers
	if every == 0 || w.Phase != PhaseSafety || w.Now < w.Opt.Settles {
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
		w.Note(n.Name, "hears of the transaction of "+id+" in "+d.String())
		l.Ch.Stall(true, d)
		if offsets {
			w.ClientHooks.PauseProducer(id, d)
		}
	}
}

// holdRequests keeps what clients send on their connections to a sleeping coordinator until its sleep
// is as good as over: it is read then, though they have hung up and turned to its successor.
func holdRequests(n *Node, d Time) {
	for _, ch := range n.W.OpenLinks() {
		if ch.Node == n && ch.From == nil {
			ch.Stall(false, max(d-Millisecond, n.PausedUntil-n.W.Now))
		}
	}
}

// workerOf returns the process that has a transactional id; nil if it is none of a stage.
func (t *txnChain) workerOf(id string) *txnWorker {
	for _, s := range t.stages {
		for _, slot := range s.slots {
			if slot.name == id {
				return slot.now
			}
		}
	}
	return nil
}
