package model

import (
	"math"
	"slices"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// retriableGapMs is how long after a leader change a forward sequence gap gets a retriable error, unlike in Kafka.
const retriableGapMs = 5000

// firstBatchWaitMs is how long a leader waits for the first batch of a producer that is certainly new, unlike Kafka.
const firstBatchWaitMs = 1000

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

// lacksFirstBatch reports whether a leader must know that a batch, which it has stored at an offset, has overtaken its
// producer's first one. That holds if this process has led the partition since it created the log, no producer can have
// been discarded, and the wait cannot be over. In other cases, the model also allows the batch.
func (r *replicaView) lacksFirstBatch(b *record.Batch, offset int64) bool {
	if !b.Idempotent() || b.BaseSequence <= 0 || offset < 0 || r.createdAt == 0 || r.part.LeaderEpoch > 0 {
		return false
	}
	mayForget := r.limitsProducers || r.logs.elapsed-r.createdAt >= r.logs.expiryMs || r.suspect
	known := slices.ContainsFunc(r.batches, func(a *record.Batch) bool {
		return int64(a.BaseOffset) < offset && (a.ProducerID == b.ProducerID || a.Resets())
	})
	return !mayForget && !known && r.rewrites == 0 && r.to.Ms-r.openedMs < firstBatchWaitMs-1
}
