// Package tiercheck implements the oracles for tiered storage (O1 to O8) and for backup (B1 to B3). They compare what
// brokers serve, store and restore with a model of each committed log, which they build from the leaders' appends. The
// "tier end" of a partition is the offset up to which its records are in the object store. Start reading at Checker.
package tiercheck

import (
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
)

// Record is one record of a log.
type Record struct {
	Offset     record.Offset
	Time       record.UnixMillis
	Key, Value string
	Tombstone  bool
}

// txnOutcome is how the transaction of a batch has ended.
type txnOutcome uint8

const (
	open txnOutcome = iota
	committed
	aborted
)

// batch is a batch that a leader has appended.
type batch struct {
	record.Batch  // without its data
	next          record.Offset
	records       []Record
	markerOutcome txnOutcome // for a transaction marker, the outcome that it records

	wasCommitted bool
	outcome      txnOutcome    // the outcome of its transaction; a non-transactional batch counts as committed
	endedAt      record.Offset // the offset of its marker
	markerLost   bool          // its transaction had a committed marker, which a later leader lacked
}

type batchKey struct {
	epoch record.Epoch
	base  record.Offset
}

// Log is one partition as its leaders have committed it.
type Log struct {
	ID    stream.ID
	Topic string

	// Start is the highest log start offset that a leader has had. Stored is the highest committed tier end.
	Start, Stored, End record.Offset
	// Asked is the highest offset that a client has sent in DeleteRecords.
	Asked record.Offset
	// Untiered is set once an operator has disabled tiering, which deletes the records below the local log.
	Untiered bool

	formerStart record.Offset // the highest Start before a leader lacked batches; followers may still begin there

	compacted   bool
	batches     []*batch // the committed batches, in offset order
	appended    map[batchKey]*batch
	all         []*batch     // all appended batches, in the order of appending
	epoch       record.Epoch // the epoch of the latest leader
	truncations int          // how often a leader has lacked committed batches
	lost        []lostRange  // offset ranges whose objects the simulator has removed or corrupted

	intactBelow       record.Offset                  // no leader has lacked a committed batch below it
	forked            bool                           // a leader has lacked batches that another leader has committed
	endAtLeaderChange map[record.Epoch]record.Offset // for each leader epoch, End when the next leader took over
}

type lostRange struct{ from, to record.Offset }

// indexOf returns the position of the first committed batch that ends above an offset.
func (l *Log) indexOf(offset record.Offset) int {
	return sort.Search(len(l.batches), func(i int) bool { return l.batches[i].next > offset })
}

// EpochAt returns the leader epoch of a committed offset, or NoEpoch.
func (l *Log) EpochAt(offset record.Offset) record.Epoch {
	if i := l.indexOf(offset); i < len(l.batches) && l.batches[i].BaseOffset <= offset {
		return l.batches[i].LeaderEpoch
	}
	return record.NoEpoch
}

// commit appends a batch to the committed log. If the batch is a marker, commit also sets the outcome of its
// transaction.
func (l *Log) commit(b *batch) {
	b.wasCommitted, l.End = true, b.next
	for i := len(l.batches) - 1; i >= 0 && b.markerOutcome != open; i-- {
		if earlier := l.batches[i]; earlier.ProducerID == b.ProducerID {
			if earlier.Control() || earlier.outcome != open {
				break
			}
			earlier.outcome, earlier.endedAt = b.markerOutcome, b.BaseOffset
		}
	}
	l.batches = append(l.batches, b)
}

// recommit extends the log up to end with batches that had been committed before a new leader lost them. A leader
// adopts such batches from the object store if no other batches have taken their offsets.
func (l *Log) recommit(end record.Offset) {
	for _, b := range l.all {
		if b.wasCommitted && b.BaseOffset == l.End && b.next <= end {
			l.commit(b)
		}
	}
}

// decidedOutcome returns the outcome of a batch's transaction, even if its marker is not committed yet: the coordinator
// has decided before it sends one. As in Kafka, a leader that has recovered its log does not wait for such a marker.
func (l *Log) decidedOutcome(b *batch) txnOutcome {
	for i := 0; b.outcome == open && i < len(l.all); i++ {
		if m := l.all[i]; m.markerOutcome != open && m.ProducerID == b.ProducerID && m.BaseOffset >= l.End &&
			m.LeaderEpoch >= b.LeaderEpoch {
			return m.markerOutcome
		}
	}
	return b.outcome
}

// truncate drops the batches from index at onward. Transactions above the tier end that lose their markers become open
// again.
func (l *Log) truncate(at int) {
	kept := l.batches[:at]
	l.End, l.batches = l.batches[at].BaseOffset, nil
	l.truncations++
	l.intactBelow, l.forked = min(l.intactBelow, l.End), true
	for _, b := range l.all {
		b.markerLost = b.markerLost || b.outcome != open && b.endedAt > 0 && b.endedAt >= l.End
		if b.Attributes&record.AttrTransactional != 0 && b.next > l.Stored {
			b.outcome = open
		}
	}
	end := l.End
	for _, b := range kept {
		l.commit(b)
	}
	l.End = end
}

// Visible returns the records from one offset up to another that a read_committed consumer gets.
func (l *Log) Visible(from, to record.Offset) (list []Record) {
	for _, b := range l.batches[l.indexOf(from):] {
		for _, r := range b.records {
			if b.outcome == committed && r.Offset >= from && r.Offset < to {
				list = append(list, r)
			}
		}
	}
	return list
}

// bytesAfter returns the size of the batches that leaders have appended at higher offsets.
func (l *Log) bytesAfter(b *batch) (size int64) {
	for _, later := range l.all {
		if later.BaseOffset >= b.next {
			size += int64(later.Size)
		}
	}
	return size
}

// isLost reports whether the simulator has removed or corrupted an object with any of the offsets.
func (l *Log) isLost(from, to record.Offset) bool {
	for _, r := range l.lost {
		if r.from < to && from < r.to {
			return true
		}
	}
	return false
}

// Records decodes the records of a data batch.
func Records(b *record.Batch, codec record.Codec) (list []Record) {
	for it := b.Records(codec, nil); !b.Control() && it.Next(); {
		r := &it.Record
		list = append(list, Record{Offset: b.BaseOffset + record.Offset(r.OffsetDelta),
			Time: b.BaseTimestamp + record.UnixMillis(r.TimestampDelta), Key: string(r.Key), Value: string(r.Value),
			Tombstone: r.Value == nil})
	}
	return list
}

// hasLostMarkerBelow reports whether a transaction below an offset hangs, because an unclean election lost its marker.
func (l *Log) hasLostMarkerBelow(end record.Offset) bool {
	return slices.ContainsFunc(l.batches[:l.indexOf(end)], func(b *batch) bool {
		return b.markerLost && b.outcome == open
	})
}
