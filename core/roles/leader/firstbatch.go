package leader

import (
	"github.com/cespare/xxhash/v2"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// A partition without state for a producer accepts any sequence number, because producers continue their numbers after
// their state has expired and in recreated topics. If that batch has overtaken an earlier one, the earlier one can
// never be stored. The leader therefore rejects a batch if it has proof of an earlier one, and never on a guess (design
// record 112).

const (
	// retryWaitMs is how long a leader expects the retry of a batch that it has rejected.
	retryWaitMs = 10_000
	// rememberMs is how long a leader that is short of space remembers a rejection.
	rememberMs = 60_000
	// maxRejectedProducers bounds the memory of firstBatches. Further producers may start at any sequence number.
	maxRejectedProducers = 1 << 14
)

// firstBatches holds the rejected batches of each producer that a partition has no state for.
type firstBatches struct {
	rejected  map[firstBatchKey]rejectedBatches
	purgeAtMs int64
}

// firstBatchKey identifies a producer in a partition. It names the topic as the request does, because the broker may
// not know the topic yet.
type firstBatchKey struct {
	topicID   record.UUID
	topicHash uint64
	partition int32
	producer  record.ProducerID
	epoch     int16
}

func firstBatchKeyOf(version int16, topic string, id record.UUID, partition int32, b *record.Batch) firstBatchKey {
	key := firstBatchKey{topicID: id, partition: partition, producer: b.ProducerID, epoch: b.ProducerEpoch}
	if version < api.ProduceByID {
		key.topicID, key.topicHash = record.UUID{}, xxhash.Sum64String(topic)
	}
	return key
}

// rejectedBatches describes the recent rejections of a producer in a partition.
type rejectedBatches struct {
	earliest, latest int32 // sequence numbers
	atMs             int64 // when the leader last rejected the earliest batch
}

// includes reports whether the leader has already rejected a batch, or batches on both sides of it.
func (r rejectedBatches) includes(sequence int32) bool {
	return !isEarlier(sequence, r.earliest) && !isEarlier(r.latest, sequence)
}

// remember records a rejection, and returns false if there is no space for it.
func (f *firstBatches) remember(key firstBatchKey, sequence int32, nowMs int64) bool {
	if f.rejected == nil {
		f.rejected = map[firstBatchKey]rejectedBatches{}
	}
	r, seen := f.rejected[key]
	if !seen && len(f.rejected) >= maxRejectedProducers && nowMs >= f.purgeAtMs {
		f.purgeAtMs = nowMs + retryWaitMs
		for other, old := range f.rejected { // any order: the entries are independent
			if nowMs-old.atMs > rememberMs {
				delete(f.rejected, other)
			}
		}
	}
	switch {
	case !seen && len(f.rejected) >= maxRejectedProducers:
		return false
	case !seen || nowMs-r.atMs >= retryWaitMs:
		r = rejectedBatches{sequence, sequence, nowMs}
	case !isEarlier(r.earliest, sequence):
		r.earliest, r.atMs = sequence, nowMs
	case isEarlier(r.latest, sequence):
		r.latest = sequence
	}
	f.rejected[key] = r
	return true
}

// isEarlier compares two sequence numbers of batches in flight, which may lie on both sides of the wrap to 0.
func isEarlier(a, b int32) bool {
	return a != b && record.AddSequence(b, -a) < 1<<30
}

// noteResult keeps the later batches of an unknown producer from overtaking one that the producer will retry.
func (l *Leader) noteResult(version int16, b *record.Batch, result *api.ProduceResult) {
	hasProducer := b.Count > 0 && b.Idempotent() // a batch that was not decoded is zero
	if !hasProducer || result.Err == errcode.None && len(l.firstBatches.rejected) == 0 {
		return
	}
	key := firstBatchKeyOf(version, result.Topic, result.TopicID, result.Partition, b)
	switch result.Err {
	case errcode.None:
		delete(l.firstBatches.rejected, key)
	case errcode.UnknownTopicOrPartition, errcode.UnknownTopicID, errcode.NotLeaderOrFollower,
		errcode.NotEnoughReplicas, errcode.KafkaStorageError:
		rep, _ := l.replica.ReplicaFor(result.Topic, result.TopicID, result.Partition)
		if rep == nil || !rep.Producers.Knows(b.ProducerID) {
			l.firstBatches.remember(key, b.BaseSequence, l.NowMs())
		}
	}
}

// rejectOvertaking rejects all batches of a request if one of them has overtaken an earlier batch. Kafka would store
// them all, and kafkajs cannot handle a partial failure: it reuses the sequence numbers of the batches that were
// stored, so the broker would drop its next records as duplicates.
func (l *Leader) rejectOvertaking(version int16, req *api.ProduceRequest) {
	overtakes := false
	for i := range req.Partitions {
		p := &req.Partitions[i]
		overtakes = overtakes || l.hasOvertaken(version, p)
	}
	for i := 0; overtakes && i < len(req.Partitions); i++ {
		if p := &req.Partitions[i]; l.appenderOf(p) != nil {
			p.Err = errcode.NotEnoughReplicas // every client retries this error without renumbering
			p.Message = "a partition of this request lacks an earlier batch of the producer, so retry in order"
		}
	}
}

// appenderOf returns the replica that would append a valid batch, or nil.
func (l *Leader) appenderOf(p *api.ProducePartition) *replica.Replica {
	if p.Err != errcode.None {
		return nil
	}
	if rep, _ := l.replica.ReplicaFor(p.Topic, p.TopicID, p.Partition); rep != nil && rep.Leading() {
		return rep
	}
	return nil
}

// hasOvertaken reports whether the leader has proof that a producer's earlier batch is missing. The retry of a batch is
// accepted, because a client retries only after its earlier batches have completed.
func (l *Leader) hasOvertaken(version int16, p *api.ProducePartition) bool {
	b := &p.Batch
	// batchVerified rejects a gap in such a transaction, as Kafka does.
	mustStartAtZero := b.Attributes&record.AttrTransactional != 0 && version >= produceAddsPartition
	if !b.Idempotent() || mustStartAtZero {
		return false
	}
	rep := l.appenderOf(p)
	if rep == nil || rep.Producers.Knows(b.ProducerID) {
		return false
	}
	if l.verifying.open[verifyKey{rep.ID, b.ProducerID, b.ProducerEpoch}] != nil {
		return false // the earlier batch is here, and this one will queue behind it
	}
	key, nowMs := firstBatchKeyOf(version, p.Topic, p.TopicID, p.Partition, b), l.NowMs()
	r, seen := l.firstBatches.rejected[key]
	if seen && r.includes(b.BaseSequence) {
		return false
	}
	followsRejected := seen && isEarlier(r.earliest, b.BaseSequence) && nowMs-r.atMs < retryWaitMs
	lacksFirst := b.BaseSequence > 0 && rep.HasSeenAllBatchesOf(b.ProducerID)
	return (followsRejected || lacksFirst) && l.firstBatches.remember(key, b.BaseSequence, nowMs)
}
