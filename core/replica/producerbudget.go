package replica

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// The producer state of all replicas shares one budget (design record 93). Above half of it, the broker evicts
// producers that have been idle for producer.id.min.retention.ms. When it is used up, leaders delay new producers.
// Both apply only to partitions with more than their share, so that one application cannot lock out the others.

const (
	// maxPartitionProducers bounds the producers of one partition, whose snapshot the core copies in one step.
	maxPartitionProducers = 4 * producer.MaxIDs
	// minPartitionShare is the number of producers that every partition admits.
	minPartitionShare = 8
	// keptInherited is the number of a partition's latest producers that are never judged by their timestamps.
	keptInherited = 32

	evictionsPerAppend  = 4
	evictionSweepMs     = 10_000 // the minimum time between two searches of all partitions
	producerWarningMs   = 60_000 // the minimum time between two warnings of one kind
	delayedProducerMs   = 10_000 // a delayed batch holds back its successors for at least this long
	maxDelayedProducers = 1 << 15
)

// ProducerStats describes the producer state of a broker. A producer counts once for each partition.
type ProducerStats struct {
	Entries    int
	MaxEntries int   // 0 means no limit
	Evicted    int64 // the entries that were removed before they expired
	Delayed    int64 // the batches of new producers that were rejected
}

type producerBudget struct {
	ProducerStats
	delayed delayedProducers

	// These are the earliest times for the next sweep and the next warnings, on the monotonic clock.
	sweepAtMs, evictionWarningAtMs, delayWarningAtMs int64
	delaysUntilMs                                    int64 // see DelaysProducers
}

// LimitProducers sets the memory for producer state, unless producer.state.max.bytes does. 0 means no limit.
func (l *Logs) LimitProducers(bytes int64) {
	if l.Config.ProducerStateBytes > 0 {
		bytes = l.Config.ProducerStateBytes
	}
	l.producers.MaxEntries = int((bytes + producer.EntryBytes - 1) / producer.EntryBytes)
}

// ProducerStats returns the current figures.
func (l *Logs) ProducerStats() ProducerStats { return l.producers.ProducerStats }

// DelaysProducers reports whether a leader has recently rejected a new producer for lack of memory.
func (l *Logs) DelaysProducers() bool {
	return l.producers.Delayed > 0 && l.NowMs() < l.producers.delaysUntilMs
}

// RestoreProducers replaces the producer and transaction state of a replica with what its log contains.
func (l *Logs) RestoreProducers(rep *Replica, entries []producer.Entry) {
	rep.Producers.Restore(entries, l.Now.Wall)
	rep.RestoreTransactions(entries)
	rep.inheritedBelow, rep.newProducersFrom = rep.Ends.Log, l.Committed.NextProducerID()
	l.countProducers(rep)
	l.evictProducers(rep, len(entries))
}

// HasSeenAllBatchesOf reports whether the replica would know a producer that had ever written to the partition, or to
// an earlier topic of the same name. That needs an ID which the cluster has allocated since the replica was created,
// opened or truncated.
func (r *Replica) HasSeenAllBatchesOf(id record.ProducerID) bool {
	return id >= r.newProducersFrom && !r.Producers.MayHaveForgotten(id)
}

// countProducers updates the total after a replica's producer state has changed.
func (l *Logs) countProducers(rep *Replica) {
	l.producers.Entries += rep.Producers.Len() - rep.countedProducers
	rep.countedProducers = rep.Producers.Len()
}

// producersChanged counts the producer that an append has added, if any, and makes space for further ones.
func (l *Logs) producersChanged(rep *Replica) {
	if rep.Producers.Len() == rep.countedProducers {
		return
	}
	if rep.Following() && !rep.InSync() {
		rep.inheritedBelow = rep.Ends.Log
	}
	l.countProducers(rep)
	l.evictProducers(rep, l.Config.Limits.Of(evictionsPerAppend))
	l.sweepProducers()
}

// sweepProducers queues all partitions for eviction if memory is short. Partitions without appends need that.
func (l *Logs) sweepProducers() {
	p := &l.producers
	if p.MaxEntries > 0 && p.Entries > p.MaxEntries/2 && len(l.expiryQueue) == 0 && l.NowMs() >= p.sweepAtMs {
		p.sweepAtMs = l.NowMs() + evictionSweepMs
		l.expiryQueue = l.SortedReplicas()
	}
}

// excessProducers returns how many producers a replica must lose so that either the broker has at most nodeLimit, or
// the replica has only its share. The shares add up to an eighth of the budget. A negative result means spare space.
func (l *Logs) excessProducers(rep *Replica, nodeLimit int) int {
	p := &l.producers
	if p.MaxEntries == 0 {
		return -1
	}
	share := p.MaxEntries / 8 / max(len(l.Replicas), 1)
	return min(p.Entries-nodeLimit, rep.Producers.Len()-share)
}

// evictProducers removes up to most idle producers from a replica that has too many, and returns their number.
func (l *Logs) evictProducers(rep *Replica, most int) int {
	excess := max(l.excessProducers(rep, l.producers.MaxEntries/2), rep.Producers.Len()-maxPartitionProducers/2)
	if excess <= 0 {
		return 0
	}
	l.keepSharedProducerID(rep)
	idleMs := min(l.Config.ProducerMinRetentionMs, l.Node.ProducerExpirationMs)
	evicted := rep.Producers.Evict(l.idleSince(idleMs), min(excess, most))
	l.countProducers(rep)
	evicted += l.evictInherited(rep, l.idleSince(idleMs), most-evicted)
	if evicted > 0 {
		l.producers.Evicted += int64(evicted)
		if l.warningDue(&l.producers.evictionWarningAtMs) {
			l.Note(contract.NoteProducersEvicted, l.producerFields(rep)...)
		}
	}
	return evicted
}

// evictInherited evicts producers that the replica knows only from a restart or from catching up. They look recent
// whatever their age, and would block new ones. Clients choose their timestamps, so this is a last resort.
func (l *Logs) evictInherited(rep *Replica, idleSince record.UnixMillis, most int) int {
	count := rep.Producers.Len()
	excess := max(l.excessProducers(rep, l.producers.MaxEntries/4*3), count-maxPartitionProducers/4*3)
	evicted := rep.Producers.EvictByTimestamp(rep.inheritedBelow, idleSince, min(excess, count-keptInherited, most))
	l.countProducers(rep)
	return evicted
}

// AdmitsProducer reports whether a leader has the memory to deduplicate a client's batch. If not, the client must
// retry.
func (l *Logs) AdmitsProducer(rep *Replica, b *record.Batch) bool {
	if !b.Idempotent() || rep.Producers.Knows(b.ProducerID) {
		return true
	}
	p, key := &l.producers, delayedProducer{rep.ID, b.ProducerID, b.ProducerEpoch}
	if first, ok := p.delayed.firstSequence(key, l.NowMs()); ok && b.BaseSequence > first {
		p.Delayed++
		return false
	}
	l.evictProducers(rep, l.Config.Limits.Of(evictionsPerAppend))
	// The last eighth is for the partitions that are within their share.
	fits := rep.Producers.Len() < minPartitionShare || l.excessProducers(rep, p.MaxEntries-p.MaxEntries/8) < 0
	if fits && rep.Producers.Len() < maxPartitionProducers {
		return true
	}
	p.Delayed++
	p.delayed.add(key, b.BaseSequence)
	p.delaysUntilMs = l.NowMs() + delayedProducerMs
	l.sweepProducers()
	if l.warningDue(&p.delayWarningAtMs) {
		l.Note(contract.NoteProducersDelayed, l.producerFields(rep)...)
	}
	return false
}

func (l *Logs) warningDue(atMs *int64) bool {
	if l.NowMs() < *atMs {
		return false
	}
	*atMs = l.NowMs() + producerWarningMs
	return true
}

func (l *Logs) producerFields(rep *Replica) []contract.KeyValue {
	return []contract.KeyValue{env.Text("topic", rep.Topic), env.Number("partition", int64(rep.ID.Partition)),
		env.Number("producers", int64(rep.Producers.Len())),
		env.Number("bytes", int64(l.producers.Entries)*producer.EntryBytes),
		env.Number("limit", int64(l.producers.MaxEntries)*producer.EntryBytes),
		env.Text("remedy", "topic "+l.topicWithMostProducers(rep)+" has the most producers: make its applications "+
			"reuse them, or lower producer.id.expiration.ms; if all are in use, raise the node's memory or "+
			"producer.state.max.bytes")}
}

func (l *Logs) topicWithMostProducers(fallback *Replica) string {
	counts, most := map[string]int{}, fallback.Topic
	for _, id := range l.SortedReplicas() {
		rep := l.Replicas[id]
		counts[rep.Topic] += rep.countedProducers
		if counts[rep.Topic] > counts[most] {
			most = rep.Topic
		}
	}
	return most
}

// delayedProducers remembers the first rejected batch of each delayed producer. An unknown producer may begin with any
// sequence number, so its next batch in flight could otherwise overtake the rejected one.
type delayedProducers struct {
	recent, older map[delayedProducer]int32
	rotateAtMs    int64
}

type delayedProducer struct {
	log   stream.ID
	id    record.ProducerID
	epoch int16
}

func (d *delayedProducers) firstSequence(key delayedProducer, nowMs int64) (sequence int32, ok bool) {
	if nowMs >= d.rotateAtMs || len(d.recent) >= maxDelayedProducers {
		d.recent, d.older, d.rotateAtMs = nil, d.recent, nowMs+delayedProducerMs
	}
	if sequence, ok = d.recent[key]; !ok {
		sequence, ok = d.older[key]
	}
	return sequence, ok
}

func (d *delayedProducers) add(key delayedProducer, sequence int32) {
	if d.recent == nil {
		d.recent = map[delayedProducer]int32{}
	}
	d.recent[key] = sequence
}
