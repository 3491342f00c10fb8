package txn

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// maxClientEpoch is the highest epoch that a client receives. The next epoch is reserved for fencing that client.
const maxClientEpoch int16 = math.MaxInt16 - 1

func (s *Shard) initProducerID(in *coordinator.In, r *coordinator.Request, q *kmsg.InitProducerIDRequest,
	out *coordinator.Out) {
	id := *q.TransactionalID
	assigned, code := coordinator.NoProducer, errcode.PolicyViolation // unless there is memory for the ID
	initialize := func() { assigned, code = s.initialize(in, id, q, out) }
	if s.ids[id] != nil {
		initialize()
	} else {
		s.memory.Spend(in, r, id, out, initialize)
	}
	resp := q.ResponseKind().(*kmsg.InitProducerIDResponse)
	resp.ErrorCode = int16(downgradeFenced(code, q.Version < 4))
	resp.ProducerID, resp.ProducerEpoch = int64(assigned.ID), assigned.Epoch
	reply(out, r.Token, coordinator.ScopeOf(id), resp)
}

// downgradeFenced converts PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for clients that do not support it.
func downgradeFenced(code errcode.Code, old bool) errcode.Code {
	if old && code == errcode.ProducerFenced {
		return errcode.InvalidProducerEpoch
	}
	return code
}

// initialize bumps the epoch of a transactional ID, which fences the previous producer. A client that recovers from an
// error sends its current ID and epoch, and is rejected if another producer has taken over.
func (s *Shard) initialize(in *coordinator.In, id string, q *kmsg.InitProducerIDRequest,
	out *coordinator.Out) (coordinator.Producer, errcode.Code) {
	current := coordinator.Producer{ID: record.ProducerID(q.ProducerID), Epoch: q.ProducerEpoch}
	if q.Version < 3 {
		current = coordinator.NoProducer
	}
	t := s.ids[id]
	switch {
	case q.TransactionTimeoutMillis <= 0 || q.TransactionTimeoutMillis > s.config.MaxTimeoutMs:
		return coordinator.NoProducer, errcode.InvalidTxnTimeout
	case t == nil:
		return s.storeNextEpoch(in, id, storedState{previousProducer: record.NoProducer}, q.TransactionTimeoutMillis,
			out)
	case current != coordinator.NoProducer && !t.matchesProducer(current):
		return coordinator.NoProducer, errcode.ProducerFenced
	case t.state.decided():
		return coordinator.NoProducer, errcode.ConcurrentTransactions
	case t.state == Ongoing:
		code := s.abort(in, t, out)
		if code == errNone {
			code = errcode.ConcurrentTransactions // until the markers are written
		}
		return coordinator.NoProducer, code
	case current != coordinator.NoProducer && current.Epoch != t.epoch:
		if current.Epoch == t.lastEpoch {
			return coordinator.Producer{ID: t.producer, Epoch: t.epoch}, errNone // a retry after a lost response
		}
		return coordinator.NoProducer, errcode.ProducerFenced
	}
	last := record.NoProducerEpoch
	if current != coordinator.NoProducer {
		last = t.epoch
	}
	assigned, code := s.storeNextEpoch(in, id, t.storedState, q.TransactionTimeoutMillis, out)
	if code == errNone {
		t.lastEpoch = last
	}
	return assigned, code
}

// matchesProducer reports whether p is the current producer, the previous producer whose epochs are exhausted, or the
// next producer.
func (t *transaction) matchesProducer(p coordinator.Producer) bool {
	return p.ID == t.producer || p.ID == t.previousProducer && p.Epoch >= maxClientEpoch || t.isNextProducer(p)
}

// isNextProducer reports whether p has the new producer ID that was returned to the client and takes effect when the
// transaction completes.
func (t *transaction) isNextProducer(p coordinator.Producer) bool {
	return t.state.decided() && t.nextProducer != record.NoProducer && p.ID == t.nextProducer && p.Epoch == 0
}

// storeNextEpoch stores a transactional ID with its next epoch. It assigns a new producer ID if the transactional ID is
// new or its epochs are exhausted.
func (s *Shard) storeNextEpoch(in *coordinator.In, id string, current storedState, timeoutMs int32,
	out *coordinator.Out) (coordinator.Producer, errcode.Code) {
	d := storedState{state: Empty, producer: current.producer, epoch: current.epoch + 1,
		previousProducer: current.producer,
		nextProducer:     record.NoProducer,
		timeoutMs:        timeoutMs, version: current.version, began: record.NoTimestamp, updated: in.Wall}
	fresh := s.ids[id] == nil
	if fresh {
		d.previousProducer = record.NoProducer
	}
	needsNewID := fresh || current.epoch >= maxClientEpoch
	if needsNewID {
		if in.NextID == record.NoProducer {
			return coordinator.NoProducer, errcode.CoordinatorLoadInProgress
		}
		d.producer, d.epoch = in.NextID, 0
	}
	if fresh {
		d.epoch = s.config.FirstEpoch
	}
	if code := s.store(in, id, &d, 0, out); code != errNone {
		return coordinator.NoProducer, code
	}
	out.TookID = out.TookID || needsNewID
	return coordinator.Producer{ID: d.producer, Epoch: d.epoch}, errNone
}

// store writes the state of a transactional ID, or returns the reason why it cannot be written now.
func (s *Shard) store(in *coordinator.In, id string, d *storedState, notify uint64, out *coordinator.Out) errcode.Code {
	pair := d.pair(id, clusterVersion(in.Image))
	if code := in.Refusal(pair); code != errNone {
		return code
	}
	out.Write(coordinator.Write{Scope: coordinator.ScopeOf(id), Notify: notify, Producer: coordinator.NoProducer,
		Pairs: []coordinator.Pair{pair}})
	return errNone
}
