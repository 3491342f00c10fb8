package leader

import (
	"odradek/core/record"
	"odradek/core/replica"
)

// A partition without state for a producer cannot tell from a sequence number above 0 whether an earlier batch is still
// on its way, or the state is gone. If it stores the batch, it can never store the earlier one. If it keeps rejecting
// the batch, it blocks a producer that has no earlier one. This file decides how long to wait (design record 112).

const (
	// retryWaitMs is how long a leader waits for the retry of a batch that it has rejected.
	retryWaitMs = 10_000
	// firstBatchWaitMs is how long a leader waits for a batch that it knows to be missing, but has never seen. It is
	// short because a producer that continues in a recreated topic waits that long in every partition.
	firstBatchWaitMs = 1000
	// inFlightMs is how long after a leader change a client may still await a response from the previous leader.
	inFlightMs = 60_000
	// maxRejectedProducers bounds the memory of firstBatches. Further producers may start at any sequence number.
	maxRejectedProducers = 1 << 14
)

// firstBatches holds the earliest rejected batch of each producer that a partition has no state for.
type firstBatches struct {
	rejected  map[verifyKey]rejectedBatch
	purgeAtMs int64
}

type rejectedBatch struct {
	sequence int32
	sinceMs  int64 // when the leader began to wait
	lastMs   int64 // when it last rejected this batch
}

// remember records a rejection, and returns false if there is no space for it.
func (f *firstBatches) remember(key verifyKey, sequence int32, nowMs int64) bool {
	if f.rejected == nil {
		f.rejected = map[verifyKey]rejectedBatch{}
	}
	r, seen := f.rejected[key]
	if !seen && len(f.rejected) >= maxRejectedProducers && nowMs >= f.purgeAtMs {
		f.purgeAtMs = nowMs + retryWaitMs
		for other, old := range f.rejected { // any order: the entries are independent
			if nowMs-old.lastMs > inFlightMs {
				delete(f.rejected, other)
			}
		}
	}
	switch {
	case !seen && len(f.rejected) >= maxRejectedProducers:
		return false
	case !seen || isEarlier(sequence, r.sequence):
		f.rejected[key] = rejectedBatch{sequence, nowMs, nowMs}
	case !r.precedes(sequence, nowMs):
		f.rejected[key] = rejectedBatch{sequence, r.sinceMs, nowMs}
	}
	return true
}

// precedes reports whether the producer is still expected to retry this batch before the one with another sequence.
func (r rejectedBatch) precedes(sequence int32, nowMs int64) bool {
	return isEarlier(r.sequence, sequence) && nowMs-r.lastMs < retryWaitMs
}

// isEarlier compares two sequence numbers of batches in flight, which may lie on both sides of the wrap to 0.
func isEarlier(a, b int32) bool {
	return a != b && record.AddSequence(b, -a) < 1<<30
}

func (l *Leader) isOfUnknownProducer(rep *replica.Replica, b *record.Batch) bool {
	return b.Idempotent() && !rep.Producers.Knows(b.ProducerID)
}

// noteRejected keeps the later batches of an unknown producer from overtaking one that the leader has rejected.
func (l *Leader) noteRejected(rep *replica.Replica, b *record.Batch) {
	if rep != nil && l.isOfUnknownProducer(rep, b) {
		l.firstBatches.remember(verifyKey{rep.ID, b.ProducerID, b.ProducerEpoch}, b.BaseSequence, l.NowMs())
	}
}

// awaitsEarlierBatch reports whether the leader must reject a batch that it could otherwise append, because an earlier
// one may still arrive. A producer that retries its earliest batch is accepted after firstBatchWaitMs at the latest.
func (l *Leader) awaitsEarlierBatch(rep *replica.Replica, b *record.Batch) bool {
	if !l.isOfUnknownProducer(rep, b) {
		return false
	}
	key, nowMs := verifyKey{rep.ID, b.ProducerID, b.ProducerEpoch}, l.NowMs()
	r, seen := l.firstBatches.rejected[key]
	isRetry := seen && !isEarlier(b.BaseSequence, r.sequence)
	var waits bool
	switch {
	case seen && r.precedes(b.BaseSequence, nowMs):
		waits = true
	case b.BaseSequence <= 0:
	case !rep.MayHaveForgotten(b.ProducerID):
		// The earlier batches are missing. They never arrive if the topic was recreated, or an election lost them.
		waits = !isRetry || nowMs-r.sinceMs < firstBatchWaitMs
	default:
		// A client retries a batch only after its earlier ones, so one rejection restores the order.
		waits = !isRetry && rep.Assigned().LeaderEpoch > 0 && nowMs-rep.LeadingSinceMs() < inFlightMs
	}
	if !waits {
		delete(l.firstBatches.rejected, key)
		return false
	}
	return l.firstBatches.remember(key, b.BaseSequence, nowMs)
}
