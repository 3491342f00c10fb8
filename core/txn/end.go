package txn

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// firstEndTxnWithBump is the first version of EndTxn that bumps the producer epoch with every transaction.
const firstEndTxnWithBump = 5

func (s *Shard) endTxn(in *coordinator.In, r *coordinator.Request, q *kmsg.EndTxnRequest, out *coordinator.Out) {
	producer := coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch}
	now, code := coordinator.NoProducer, errcode.None
	switch t := s.ids[q.TransactionalID]; {
	case q.TransactionalID == "":
		code = errcode.InvalidRequest
	case t == nil:
		code = errcode.InvalidProducerIDMapping
	case q.Version >= firstEndTxnWithBump:
		now, code = s.endAndBumpEpoch(in, t, producer, q.Commit, out)
	case producer.ID != t.producer:
		code = errcode.InvalidProducerIDMapping
	case producer.Epoch != t.epoch:
		code = errcode.ProducerFenced
	case t.state == Ongoing && t.conns.rejects(r.Conn):
		code = errcode.CoordinatorNotAvailable
	default:
		code = s.end(in, t, q.Commit, out)
	}
	resp := q.ResponseKind().(*kmsg.EndTxnResponse)
	resp.ErrorCode = int16(downgradeFenced(code, q.Version < 2))
	resp.ProducerID, resp.ProducerEpoch = int64(now.ID), now.Epoch
	reply(out, r.Token, coordinator.ScopeOf(q.TransactionalID), resp)
}

// end commits or aborts a transaction without bumping the producer epoch.
func (s *Shard) end(in *coordinator.In, t *transaction, commit bool, out *coordinator.Out) errcode.Code {
	if t.state != Ongoing {
		return t.state.retriedEndResult(commit)
	}
	d := t.storedState
	d.version = 0
	return s.decide(in, t, &d, commit, out)
}

// retriedEndResult returns the result of EndTxn for a transaction that is not open. The request may be a retry after a
// lost response.
func (s State) retriedEndResult(commit bool) errcode.Code {
	switch {
	case commit && s == CompleteCommit, !commit && s == CompleteAbort:
		return errNone
	case commit && s == PrepareCommit, !commit && s == PrepareAbort:
		return errcode.ConcurrentTransactions
	}
	return errcode.InvalidTxnState
}

// endAndBumpEpoch commits or aborts a transaction, bumps the epoch, and returns the new producer ID and epoch. The
// producer may abort without an open transaction, because it cannot determine whether a broker added a partition for
// it. It may also commit without one. A coordinator that was replaced during a pause sees every new transaction as
// empty. Its write then fails with a retriable error, whereas a rejection would be fatal to the producer.
func (s *Shard) endAndBumpEpoch(in *coordinator.In, t *transaction, producer coordinator.Producer, commit bool,
	out *coordinator.Out) (coordinator.Producer, errcode.Code) {
	complete := t.state == CompleteCommit || t.state == CompleteAbort
	isRetry := producer.ID == t.producer && int(producer.Epoch) == int(t.epoch)-1 ||
		producer.ID == t.previousProducer && producer.Epoch == maxClientEpoch && t.epoch == 0 &&
			producer.ID != t.producer
	switch {
	case t.isNextProducer(producer):
		return coordinator.NoProducer, errcode.ConcurrentTransactions
	case isRetry && commit && (t.state == PrepareAbort || t.state == CompleteAbort):
		// A retry repeats its outcome, so the coordinator has aborted this transaction, for example after a timeout.
		return coordinator.NoProducer, errcode.ProducerFenced
	case isRetry && (complete || t.state.decided()):
		if code := t.state.retriedEndResult(commit); code != errNone {
			return coordinator.NoProducer, code
		}
		return coordinator.Producer{ID: t.producer, Epoch: t.epoch}, errNone
	case producer.ID != t.producer && !isRetry:
		return coordinator.NoProducer, errcode.InvalidProducerIDMapping
	case producer.ID != t.producer || producer.Epoch != t.epoch:
		return coordinator.NoProducer, errcode.ProducerFenced
	case t.state.decided():
		return coordinator.NoProducer, errcode.ConcurrentTransactions // the previous transaction is not complete yet
	}
	d := t.storedState
	if t.state != Ongoing {
		d.began = in.Wall
	}
	d.version = epochBumpVersion
	if code := s.bumpEpoch(in, &d, out); code != errNone {
		return coordinator.NoProducer, code
	}
	if code := s.decide(in, t, &d, commit, out); code != errNone {
		out.TookID = false
		return coordinator.NoProducer, code
	}
	if d.nextProducer != record.NoProducer {
		return coordinator.Producer{ID: d.nextProducer}, errNone
	}
	return coordinator.Producer{ID: d.producer, Epoch: d.epoch}, errNone
}

// epochBumpVersion is the first transaction version that bumps the epoch at the end of each transaction.
const epochBumpVersion = image.TransactionRaises

// bumpEpoch bumps the epoch of a transaction that is about to end. In version 2, the producer continues with the new
// epoch, so it needs a new producer ID when the epochs are exhausted.
func (s *Shard) bumpEpoch(in *coordinator.In, d *storedState, out *coordinator.Out) errcode.Code {
	if d.epoch < math.MaxInt16 {
		d.epoch++
	}
	if d.epoch < math.MaxInt16 || d.version < epochBumpVersion {
		return errNone
	}
	if in.NextID == record.NoProducer {
		return errcode.CoordinatorLoadInProgress
	}
	d.nextProducer, out.TookID = in.NextID, true
	return errNone
}

// abort aborts the open transaction of a producer that has timed out or was replaced. It bumps the epoch, so that the
// producer can neither extend nor commit the transaction.
func (s *Shard) abort(in *coordinator.In, t *transaction, out *coordinator.Out) errcode.Code {
	d := t.storedState
	d.version = clusterVersion(in.Image)
	if code := s.bumpEpoch(in, &d, out); code != errNone {
		return code
	}
	if code := s.decide(in, t, &d, false, out); code != errNone {
		out.TookID = false
		return code
	}
	if d.version < epochBumpVersion {
		t.lastEpoch = record.NoProducerEpoch // the producer is fenced permanently
	}
	return errNone
}

// decide writes the outcome of a transaction. The markers are sent only after that record is committed. Otherwise a
// failover could lose the decision after some partitions had applied it.
func (s *Shard) decide(
	in *coordinator.In, t *transaction, d *storedState, commit bool, out *coordinator.Out,
) errcode.Code {
	last := t.epoch
	d.state = PrepareAbort
	if commit {
		d.state = PrepareCommit
	}
	d.previousProducer, d.updated = t.producer, in.Wall
	if code := s.store(in, t.id, d, t.timerID, out); code != errNone {
		return code
	}
	if d.epoch != last {
		t.lastEpoch = last
	}
	out.Timers = append(out.Timers, coordinator.Timer{ID: t.timerID})
	return errNone
}
