package workload

import (
	"fmt"
	"slices"

	"odradek/core/api"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// This file delays transactional requests. A connection stalls, so the client times out, retries on another connection
// and continues. The stalled request then arrives after all. With transaction.version 1, nothing in it identifies the
// transaction, so it applies to the next one (KAFKA-17754). With version 2, each transaction has its own epoch.

// KnownAnomaly is an anomaly that transaction.version 1 allows.
type KnownAnomaly struct {
	Anomaly  string // the name of one of the anomalies below
	Text     string
	ByMarker bool // a delayed marker has ended the transaction
}

// These are the transaction anomalies, under Jepsen's names.
const (
	abortedRead     = "aborted read"     // a read_committed consumer sees records of an aborted transaction
	lostWrite       = "lost write"       // a transaction was committed, but none of its records is visible
	tornTransaction = "torn transaction" // only some records of a transaction are visible
)

// txnRequest is a request that a program sent within a transaction.
type txnRequest struct {
	correlation int32
	attempt     *txnAttempt
	sentAt      Time
}

// txnKeys lists the requests that add to a transaction or end it.
var txnKeys = []api.Key{api.Produce, addPartitionsKey, addOffsetsKey, endTxnKey}

const (
	addPartitionsKey api.Key = 24
	addOffsetsKey    api.Key = 25
	endTxnKey        api.Key = 26
)

// onSend records the transaction to which a request belongs, and sometimes delays the request.
func (a *txnWorker) onSend(l *programLink, key api.Key, correlation int32) {
	if key == api.InitProducerID && a.initSentAt == 0 {
		a.initSentAt = a.program.w.Past.event()
	}
	if a.attempt == nil || !slices.Contains(txnKeys, key) {
		return
	}
	l.inFlight = append(l.inFlight, txnRequest{correlation, a.attempt, a.program.w.Now})
	w, t := a.program.w, a.slot.pipeline
	if n := w.Opt.Txns.Lates; n == 0 || w.Opt.Txns.OnlyEnds && key != endTxnKey || w.Phase != cluster.PhaseSafety ||
		l.delayed || t.delayRNG.IntN(n) > 0 {
		return
	}
	l.delayed = true
	t.delayed = append(t.delayed, delayedConn{l.ch, a.attempt})
	w.Note(a.program.name, "the simulator delays the requests on connection "+l.ch.Name)
	l.ch.Stall(false, maxRequestDelay)
}

// maxRequestDelay is the longest time for which a connection is stalled.
const maxRequestDelay = 3 * Second

// delayedConn is a stalled connection with a request of one transaction. It delivers the request once the next
// transaction has started.
type delayedConn struct {
	ch      *cluster.Channel
	attempt *txnAttempt
}

// releaseDelayed lets stalled requests arrive while their application is in its next transaction.
func (t *txnPipeline) releaseDelayed(a *txnWorker) {
	t.delayed = slices.DeleteFunc(t.delayed, func(h delayedConn) bool {
		if h.attempt == a.attempt || !h.attempt.finished || h.ch.End.(*programLink).program != a.program {
			return false
		}
		h.ch.Release(1 +
			Time(t.delayRNG.N(uint64(scenario.Pick(&t.delayRNG, Millisecond, 20*Millisecond, 50*Millisecond)))))
		return true
	})
}

// Arrives is called when a node receives a request.
func (l *programLink) Arrives(correlation int32) {
	i := slices.IndexFunc(l.inFlight, func(q txnRequest) bool { return q.correlation == correlation })
	if i < 0 {
		return
	}
	w, of, sentAt := l.program.w, l.inFlight[i].attempt, l.inFlight[i].sentAt
	l.inFlight = slices.Delete(l.inFlight, i, i+1)
	if a := l.program.app.(*txnWorker); of.finished {
		expiry := Time(w.Opt.Rules().ExpiryMs) * Millisecond
		of.mayRepeat = of.mayRepeat || expiry > 0 && (w.Now-sentAt)*Time(max(w.Opt.Groups.WallSpeed, 1)) >= expiry
		a.arrivedLate(of)
	}
}

// arrivedLate handles a request that arrived after its transaction had ended. It may apply to the open transaction or
// to the next one.
func (a *txnWorker) arrivedLate(of *txnAttempt) {
	w := a.program.w
	if a.attempt == of {
		a.affectedByDelay = true
		return
	}
	w.Reach(mark.TxnLate)
	w.Note(a.program.name, fmt.Sprintf("a delayed request of transaction %s arrives during transaction %s", of.name,
		a.attempt.name))
	a.slot.pipeline.markAffected(a.attempt)
}

// mayBeOutOfSync reports whether a delayed request may have left the coordinator in a different transaction than the
// application.
func (a *txnWorker) mayBeOutOfSync() bool {
	return a.slot.pipeline.isV1() && (a.affectedByDelay || a.attempt != nil && a.attempt.affectedByDelay)
}

// markAffected records that a delayed request may have affected a transaction, and therefore also all later stages.
func (t *txnPipeline) markAffected(x *txnAttempt) {
	x.affectedByDelay = true
	for i := slices.Index(t.stages, x.stage); i < len(t.stages); i++ {
		t.stages[i].affectedByDelay = true
	}
}

// isExempt reports whether a transaction is exempt from the checks.
func (t *txnPipeline) isExempt(x *txnAttempt) bool {
	return t.exemptsDelay(x.affectedByDelay || x.mayRepeat && x.recordsRead > len(x.sources))
}

// exemptsDelay counts and reports whether the protocol version allows a delayed request to cause an anomaly.
func (t *txnPipeline) exemptsDelay(affected bool) bool {
	return t.driver.Exempt(t.isV1() && affected, mark.ExemptDelayedRequest)
}

// EndedLate records that a delayed marker has ended the next transaction, which transaction.version 1 cannot prevent.
func (t *txnPipeline) EndedLate(txn string) {
	if x := t.attempts[txn]; x != nil {
		x.endedByMarker = true
		t.markAffected(x)
	}
}

// Mixed reports whether the records of two transactions may have been merged into one.
func (t *txnPipeline) Mixed(one, other string) bool {
	a, b := t.attempts[one], t.attempts[other]
	return t.exemptsDelay(a != nil && a.affectedByDelay || b != nil && b.affectedByDelay)
}

// isV1 reports whether the applications use transaction.version 1.
func (t *txnPipeline) isV1() bool { return t.driver.Opt.Txns.Version < 2 }

// reportAnomaly handles a transaction whose visible records contradict its outcome. That is a violation, unless the
// protocol version allows a delayed request to cause it.
func (t *txnPipeline) reportAnomaly(x *txnAttempt, anomaly, format string, args ...any) {
	text := x.name + " " + fmt.Sprintf(format, args...)
	if !t.isExempt(x) {
		t.driver.Fail(cluster.Correctness, "T1", anomaly+": "+text)
		return
	}
	t.knownAnomalies = append(t.knownAnomalies, KnownAnomaly{anomaly, text, x.endedByMarker})
	t.driver.Note("world", "known anomaly of transaction.version 1: "+anomaly+": "+text)
}
