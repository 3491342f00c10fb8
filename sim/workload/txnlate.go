package workload

import (
	"fmt"
	"slices"

	"odradek/core/api"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// Requests of transactions that come late: a connection is held up, who waits for the answer gives it up, asks again on another one, and goes on. Then what the first one carries arrives after
// all. By the first protocol nothing in it tells the producer's transactions apart, and it counts for the next one (KAFKA-17754). By the second each has an epoch of its own.

// Known is an anomaly that the first protocol of transactions allows.
type Known struct {
	Anomaly string // one of those of transactions, by its name
	Text    string
}

// The anomalies of transactions, as Jepsen names them.
const (
	abortedRead     = "aborted read"     // who reads what is committed has records of a transaction that was aborted
	lostWrite       = "lost write"       // a transaction was committed, and nothing of it is there
	tornTransaction = "torn transaction" // some of its records are there, and others are not
)

// requested is a request that a program has sent within a transaction.
type requested struct {
	correlation int32
	of          *txnAttempt
}

// ofTransactions are the requests that say what belongs to a transaction, or end it.
var ofTransactions = []api.Key{api.Produce, addPartitionsKey, addOffsetsKey, endTxnKey}

const (
	addPartitionsKey api.Key = 24
	addOffsetsKey    api.Key = 25
	endTxnKey        api.Key = 26
)

// sends remembers for which transaction something is asked, and holds up some of it.
func (a *txnWorker) sends(l *programLink, key api.Key, correlation int32) {
	if key == api.InitProducerID && a.asksID == 0 {
		a.asksID = a.p.w.Past.event()
	}
	if a.attempt == nil || !slices.Contains(ofTransactions, key) {
		return
	}
	l.asks = append(l.asks, requested{correlation, a.attempt})
	w, t := a.p.w, a.slot.chain
	if n := w.Opt.Txns.Lates; n == 0 || w.Opt.Txns.OnlyEnds && key != endTxnKey || w.Phase != cluster.PhaseSafety ||
		l.late || t.lates.IntN(n) > 0 {
		return
	}
	l.late = true
	t.held = append(t.held, heldUp{l.ch, a.attempt})
	w.Note(a.p.name, "the simulator delays the requests on connection "+l.ch.Name)
	l.ch.Stall(false, lateMost)
}

// lateMost is how long a connection is held up at most.
const lateMost = 3 * Second

// heldUp is a connection that carries something of a transaction, and delivers it when the next one has begun.
type heldUp struct {
	ch *cluster.Channel
	of *txnAttempt
}

// releases has what was held up arrive while a program is at its next transaction.
func (t *txnChain) releases(a *txnWorker) {
	t.held = slices.DeleteFunc(t.held, func(h heldUp) bool {
		if h.of == a.attempt || !h.of.over || h.ch.End.(*programLink).of != a.p {
			return false
		}
		h.ch.Release(1 + Time(t.lates.N(uint64(scenario.Pick(&t.lates, Millisecond, 20*Millisecond, 50*Millisecond)))))
		return true
	})
}

// Arrives looks at a request that a node is given.
func (l *programLink) Arrives(correlation int32) {
	i := slices.IndexFunc(l.asks, func(q requested) bool { return q.correlation == correlation })
	if i < 0 {
		return
	}
	of := l.asks[i].of
	l.asks = slices.Delete(l.asks, i, i+1)
	if a := l.of.app.(*txnWorker); of.over {
		a.overtaken(of)
	}
}

// overtaken takes up that something asked for one transaction has come when that had ended: it may count for the one that is open, or for the next.
func (a *txnWorker) overtaken(of *txnAttempt) {
	w := a.p.w
	if a.attempt == of {
		a.late = true
		return
	}
	w.Reach(mark.TxnLate)
	w.Note(a.p.name, fmt.Sprintf("a delayed request of transaction %s arrives during transaction %s", of.name,
		a.attempt.name))
	a.slot.chain.hit(a.attempt)
}

// confused reports whether the coordinator may have another transaction in mind than the program, since something came late.
func (a *txnWorker) confused() bool {
	return a.slot.chain.first() && (a.late || a.attempt != nil && a.attempt.late)
}

// hit takes up that something that came late may have had a part in a transaction: then also in what follows from it.
func (t *txnChain) hit(x *txnAttempt) {
	x.late = true
	for i := slices.Index(t.stages, x.stage); i < len(t.stages); i++ {
		t.stages[i].late = true
	}
}

// excused reports whether nothing can be said of a transaction.
func (t *txnChain) excused(x *txnAttempt) bool { return t.first() && x.late }

// EndedLate notes that a marker has come late, and has ended the next transaction. The first
// protocol cannot rule it out.
func (t *txnChain) EndedLate(txn string) {
	if x := t.attempts[txn]; x != nil {
		t.hit(x)
	}
}

// Mixed reports whether records of two transactions may lie in one.
func (t *txnChain) Mixed(one, other string) bool {
	a, b := t.attempts[one], t.attempts[other]
	return t.first() && (a != nil && a.late || b != nil && b.late)
}

// first reports whether the programs' transactions are those of the first protocol.
func (t *txnChain) first() bool { return t.w.Opt.Txns.Version < 2 }

// anomalous judges that what a reader sees of a transaction is not what became of it. It breaks a promise, unless something late may have had a part in it where the protocol allows that.
func (t *txnChain) anomalous(x *txnAttempt, anomaly, format string, args ...any) {
	text := x.name + " " + fmt.Sprintf(format, args...)
	if !t.excused(x) {
		t.w.Fail(cluster.Correctness, "T1", anomaly+": "+text)
		return
	}
	t.known = append(t.known, Known{anomaly, text})
	t.w.Note("world", "known anomaly of transaction.version 1: "+anomaly+": "+text)
}
