package model

import (
	"math"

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
