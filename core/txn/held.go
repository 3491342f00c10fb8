package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/record"
)

// A producer gets its EndTxn response before the markers are written, so its next request often arrives while the
// transaction is still completing. Holding that request is usually faster than rejecting it and letting the client back
// off.

// hold delays a request until the previous transaction is complete, for at most the retry backoff of a marker.
func (s *Shard) hold(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) bool {
	if !r.Patient {
		return false
	}
	t := s.blockingTransaction(r.Body)
	if t == nil || !t.state.decided() {
		return false
	}
	t.held = append(t.held, *r)
	s.setTimer(t, s.retryAt(in, t), out)
	return true
}

// blockingTransaction returns the transaction that must complete before a request can succeed. It returns nil if there
// is none, or if the request fails in any case.
func (s *Shard) blockingTransaction(body kmsg.Request) *transaction {
	lookUp := func(id string, producer int64, epoch int16) *transaction {
		t := s.ids[id]
		if p := (coordinator.Producer{ID: record.ProducerID(producer), Epoch: epoch}); t == nil ||
			p != (coordinator.Producer{ID: t.producer, Epoch: t.epoch}) && !t.isNextProducer(p) {
			return nil
		}
		return t
	}
	switch q := body.(type) {
	case *kmsg.AddPartitionsToTxnRequest:
		if q.Version < 4 {
			return lookUp(q.TransactionalID, q.ProducerID, q.ProducerEpoch)
		}
		if x := &q.Transactions[0]; !x.VerifyOnly {
			return lookUp(x.TransactionalID, x.ProducerID, x.ProducerEpoch)
		}
	case *kmsg.AddOffsetsToTxnRequest:
		return lookUp(q.TransactionalID, q.ProducerID, q.ProducerEpoch)
	}
	return nil
}

// releaseHeld processes the held requests of a transaction that has completed or is taking too long.
func (s *Shard) releaseHeld(in *coordinator.In, t *transaction, out *coordinator.Out) {
	held := t.held
	t.held = nil
	for i := range held {
		held[i].Patient = false
		s.Request(in, &held[i], out)
	}
}
