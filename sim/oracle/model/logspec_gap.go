package model

import (
	"iter"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// retriableGapMs is how long after a leader change a forward sequence gap gets a retriable error, unlike in Kafka.
const retriableGapMs = 5000

// leaderTerm is the latest leader epoch of a partition, and the time at which the broker learned of it.
type leaderTerm struct {
	epoch   record.Epoch
	sinceMs int64
}

func (l *LogState) trackTerms() {
	for t := range l.image.Topics() {
		for i, p := range t.Partitions {
			if id := (stream.ID{Topic: t.ID, Partition: int32(i)}); l.terms[id].epoch != p.LeaderEpoch {
				l.terms[id] = leaderTerm{p.LeaderEpoch, l.host.Clock().Ms}
			}
		}
	}
}

// rejections returns the errors that a batch may get if it is not a duplicate.
func (r *replicaView) rejections(p *producerState, b *record.Batch) []errcode.Code {
	code, since := p.rejection(b), r.logs.terms[r.id].sinceMs
	forward := p.epoch != b.ProducerEpoch || (b.BaseSequence-p.nextSequence(b))&math.MaxInt32 < math.MaxInt32/2
	switch {
	case code != errcode.OutOfOrderSequenceNumber || !forward || r.part.LeaderEpoch == 0 || len(r.part.Replicas) == 1,
		r.from.Ms-max(since, r.openedMs) > retriableGapMs: // a leader starts only when its log is open
		return []errcode.Code{code}
	case r.to.Ms-since < retriableGapMs-1 && !r.reelected():
		return []errcode.Code{errcode.NotEnoughReplicas}
	}
	return []errcode.Code{code, errcode.NotEnoughReplicas}
}

// batchesOf yields the partition and the header of each well-formed batch of an idempotent producer.
func batchesOf(req *kmsg.ProduceRequest) iter.Seq2[partitionName, record.Batch] {
	return func(yield func(partitionName, record.Batch) bool) {
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				b, err := record.ParseHeader(p.Records)
				if err == nil && b.Idempotent() && !yield(partitionName{t.Topic, t.TopicID, p.Partition}, b) {
					return
				}
			}
		}
	}
}

// beginProduce returns the producers of a request that this process has not received a batch from before.
func (l *LogState) beginProduce(req *kmsg.ProduceRequest) (first []record.ProducerID) {
	for _, b := range batchesOf(req) {
		wraps, seen := l.senders[b.ProducerID]
		if !seen {
			first = append(first, b.ProducerID)
		}
		l.senders[b.ProducerID] = wraps || b.BaseSequence > 1<<30
	}
	return first
}

// mayAwaitFirstBatch reports whether the broker may have rejected the request because one of its batches has overtaken
// an earlier one. It must then have stored none of them.
func (x *LogExchange) mayAwaitFirstBatch() bool {
	for _, t := range x.actual.(*kmsg.ProduceResponse).Topics {
		if slices.ContainsFunc(t.Partitions, func(p produceResult) bool { return p.ErrorCode == 0 }) {
			return false
		}
	}
	for name, b := range batchesOf(x.request().(*kmsg.ProduceRequest)) {
		isUnknown := func(r *replicaView) bool {
			states := r.producerStates(int64(b.ProducerID))
			return slices.ContainsFunc(states, func(p producerState) bool { return !p.known })
		}
		if (b.BaseSequence > 0 || x.logs.senders[b.ProducerID]) && x.views(name, isUnknown) {
			return true
		}
	}
	return false
}

// lacksFirstBatch reports whether a leader must know that a batch, which it has stored at an offset, has overtaken its
// producer's first one. That holds if this process has created the log before the producer's ID was allocated, no
// producer can have been discarded, and the batch is no retry. In other cases, the model also allows the batch.
func (r *replicaView) lacksFirstBatch(b *record.Batch, offset int64) bool {
	isNew := r.createdAt != 0 && b.ProducerID >= r.nextProducerID && slices.Contains(r.firstSenders, b.ProducerID)
	if !isNew || b.BaseSequence <= 0 || offset < 0 {
		return false
	}
	mayForget := r.limitsProducers || r.logs.elapsed-r.createdAt >= r.logs.expiryMs || r.suspect
	known := slices.ContainsFunc(r.batches, func(a *record.Batch) bool {
		return int64(a.BaseOffset) < offset && (a.ProducerID == b.ProducerID || a.Resets())
	})
	return !mayForget && !known && r.rewrites == 0
}
