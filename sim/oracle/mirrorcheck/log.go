// Package mirrorcheck implements the oracles X1 to X6, which check cluster mirroring. It keeps a model of every log of
// two clusters, built from the leaders' appends and high watermarks. It shares no logic with the broker or with the
// code that copies records. Start reading at Cluster.
package mirrorcheck

import (
	"fmt"
	"slices"

	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/stream"
)

// Record is one record of a log.
type Record struct {
	Offset     record.Offset
	Key, Value string
	Tombstone  bool
}

// batch is a batch that a leader has appended. The prev links form a tree of all versions of a partition's log, which
// branches where leaders diverged.
type batch struct {
	record.Batch // without its data
	next         record.Offset
	records      []Record
	commits      bool // it is a commit marker

	prev        *batch // the preceding batch in the log, or nil for the first one
	origin      *batch // the batch in the other cluster that this one is a copy of, or nil
	committedAt record.UnixMillis
}

func (b *batch) transactional() bool { return b.Attributes&record.AttrTransactional != 0 }

// batchKey identifies a batch by its leader epoch and the offset after it.
type batchKey struct {
	epoch record.Epoch
	next  record.Offset
}

// Log is one partition of one cluster.
type Log struct {
	ID        stream.ID
	Topic     string
	Compacted bool
	// Start is the latest leader's log start offset, and End the end of the committed batches.
	Start, End record.Offset
	// Losses counts the leaders that have lacked committed batches after an unclean election.
	Losses int

	highestStart, highestEnd record.Offset
	requestedStart           record.Offset // the highest offset of a DeleteRecords while the topic was writable
	last                     *batch        // the last committed batch
	all                      []*batch
	byKey                    map[batchKey]*batch
	epoch                    record.Epoch // the epoch of the latest leader
	lastTruncation           mirror.Cut   // the truncation of the latest rejoin
}

// endingAt returns the batch that ends at an offset in a replica with these epochs, or nil.
func (l *Log) endingAt(epochs *stream.Epochs, next record.Offset) *batch {
	if b := l.byKey[batchKey{epochs.At(next - 1), next}]; b != nil {
		return b
	}
	if epochs.At(next-1) != record.NoEpoch {
		return nil
	}
	b := l.last // The replica has restarted its log here, and does not know the earlier epochs.
	for b != nil && b.next > next {
		b = b.prev
	}
	if b != nil && b.next == next {
		return b
	}
	return nil
}

// setLast makes a batch, which may be nil, the end of the committed log.
func (l *Log) setLast(b *batch) {
	if l.last, l.End = b, 0; b != nil {
		l.End = b.next
	}
}

// batchesUpTo returns the batches up to b in the order of their offsets.
func batchesUpTo(b *batch) (list []*batch) {
	for ; b != nil; b = b.prev {
		list = append(list, b)
	}
	slices.Reverse(list)
	return list
}

// readCommitted returns the records that a read_committed consumer receives up to the batch last, and whether a
// transaction is still open there.
func readCommitted(last *batch) (list []Record, open bool) {
	pending := map[record.ProducerID][]Record{}
	for _, b := range batchesUpTo(last) {
		switch {
		case b.Control() && b.ProducerID == record.ResetProducer:
			clear(pending)
		case b.Control() && b.Count > 0:
			if b.commits {
				list = append(list, pending[b.ProducerID]...)
			}
			delete(pending, b.ProducerID)
		case !b.transactional():
			list = append(list, b.records...)
		case b.Count > 0:
			pending[b.ProducerID] = append(pending[b.ProducerID], b.records...)
		}
	}
	slices.SortFunc(list, func(a, b Record) int { return int(a.Offset - b.Offset) })
	return list, len(pending) > 0
}

// Holds reports whether any leader has committed a record. That may be a deposed leader whose successor has not
// advanced its high watermark yet.
func (l *Log) Holds(r Record) bool {
	return slices.ContainsFunc(l.all, func(b *batch) bool { return b.committedAt > 0 && slices.Contains(b.records, r) })
}

// History returns an identifier for the current version of the log. It changes when a rejoin truncates the log, because
// other records then reuse the offsets.
func (l *Log) History() string { return fmt.Sprintf("%v/%d", l.ID.Topic, l.lastTruncation.Epoch) }

// EpochAt returns the leader epoch of a committed offset, or NoEpoch.
func (l *Log) EpochAt(offset record.Offset) record.Epoch {
	for b := l.last; b != nil && b.next > offset; b = b.prev {
		if b.BaseOffset <= offset {
			return b.LeaderEpoch
		}
	}
	return record.NoEpoch
}

// lastValues returns the last record of each key, without the deleted keys, in the order of their offsets.
func lastValues(records []Record) (list []Record) {
	for i, r := range records {
		if !r.Tombstone && !slices.ContainsFunc(records[i+1:], func(later Record) bool { return later.Key == r.Key }) {
			list = append(list, r)
		}
	}
	return list
}

// Records decodes the records of a batch. A marker has none.
func Records(b *record.Batch, codec record.Codec) (list []Record) {
	for it := b.Records(codec, nil); !b.Control() && it.Next(); {
		r := &it.Record
		list = append(list, Record{Offset: b.BaseOffset + record.Offset(r.OffsetDelta), Key: string(r.Key),
			Value: string(r.Value), Tombstone: r.Value == nil})
	}
	return list
}
