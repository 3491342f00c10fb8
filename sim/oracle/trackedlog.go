package oracle

import (
	"math"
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

// Decode returns the records of a batch. A marker has none.
func Decode(b *record.Batch, codec record.Codec) (list []Record) {
	for it := b.Records(codec, nil); !b.Control() && it.Next(); {
		r := &it.Record
		list = append(list, Record{Offset: b.BaseOffset + record.Offset(r.OffsetDelta), Time: b.Timestamp(r),
			Key: string(r.Key), Value: string(r.Value), Tombstone: r.Value == nil})
	}
	return list
}

// LastValues returns the last record of each key, without the deleted keys, in the order of their offsets.
func LastValues(records []Record) (list []Record) {
	for i, r := range records {
		if !r.Tombstone && !slices.ContainsFunc(records[i+1:], func(later Record) bool { return later.Key == r.Key }) {
			list = append(list, r)
		}
	}
	return list
}

// TxnOutcome is how a transaction has ended.
type TxnOutcome uint8

// These are the outcomes of a transaction.
const (
	TxnUndecided TxnOutcome = iota
	TxnCommitted
	TxnAborted
)

// Entry is a batch that a leader has appended. The fields after Next are set only in followed logs.
type Entry struct {
	record.Batch
	Next record.Offset

	Prev    *Entry // its predecessor in that leader's log, or nil; the links branch where leaders have diverged
	Content []Record
	Decides TxnOutcome // the outcome that it records, if it is a marker

	CommittedIn int64         // the event in which it joined the committed log, or 0
	Outcome     TxnOutcome    // according to the committed log; TxnCommitted if it is not transactional
	EndedAt     record.Offset // the offset of its marker
	MarkerLost  bool          // its transaction had a committed marker, which a later leader lacked
}

// IsTransactional reports whether the batch belongs to a transaction.
func (e *Entry) IsTransactional() bool { return e.Attributes&record.AttrTransactional != 0 }

// entryKey identifies a batch by its leader epoch and the offset after it.
type entryKey struct {
	epoch record.Epoch
	next  record.Offset
}

type leaderState struct {
	life uint32
	LogState
}

// TrackedLog is one partition, across all its replicas and leaders.
type TrackedLog struct {
	ID    stream.ID
	Topic string

	All       []*Entry      // in the order of the appends
	Committed []*Entry      // in the order of the offsets
	End       record.Offset // of the committed batches
	Epoch     record.Epoch  // of the latest leader

	Losses      int           // how many leaders have lacked committed batches
	IntactBelow record.Offset // all leaders agree on the committed batches below this offset

	// Stored is the tier end, below which the outcomes of transactions are final. Package tiercheck sets it.
	Stored record.Offset
	// FencedBelow is the epoch of a mirror's latest truncation, which deposes all earlier leaders. Package mirrorcheck
	// sets it.
	FencedBelow record.Epoch

	durability Durability // 0 if the log is not followed
	byEnd      map[entryKey]*Entry
	replicas   map[record.NodeID][]record.Batch
	leaders    map[record.NodeID]leaderState
	endOfEpoch map[record.Epoch]record.Offset // End when the next leader took over
}

// Replica returns the batches below an offset that a node has appended. The result is valid until its next append.
func (l *TrackedLog) Replica(node record.NodeID, below record.Offset) []record.Batch {
	all := l.replicas[node]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].BaseOffset >= below })]
}

// Find returns the batch of a leader epoch that ends before an offset, or nil.
func (l *TrackedLog) Find(epoch record.Epoch, next record.Offset) *Entry {
	return l.byEnd[entryKey{epoch, next}]
}

// AppendedAt returns all batches in which leaders have appended an offset.
func (l *TrackedLog) AppendedAt(offset record.Offset) (list []*Entry) {
	for _, e := range l.All {
		if e.BaseOffset <= offset && offset < e.Next {
			list = append(list, e)
		}
	}
	return list
}

// IndexOf returns the position of the first committed batch that ends above an offset.
func (l *TrackedLog) IndexOf(offset record.Offset) int {
	return sort.Search(len(l.Committed), func(i int) bool { return l.Committed[i].Next > offset })
}

// Last returns the last committed batch, or nil.
func (l *TrackedLog) Last() *Entry {
	if len(l.Committed) == 0 {
		return nil
	}
	return l.Committed[len(l.Committed)-1]
}

// EpochAt returns the leader epoch of a committed offset, or NoEpoch.
func (l *TrackedLog) EpochAt(offset record.Offset) record.Epoch {
	if i := l.IndexOf(offset); i < len(l.Committed) && l.Committed[i].BaseOffset <= offset {
		return l.Committed[i].LeaderEpoch
	}
	return record.NoEpoch
}

// Forked reports whether a leader has lacked batches that another leader has committed.
func (l *TrackedLog) Forked() bool { return l.IntactBelow < math.MaxInt64 }

// endingAt returns the batch of a replica that ends before an offset, or nil.
func (l *TrackedLog) endingAt(node record.NodeID, epochs *stream.Epochs, next record.Offset) *Entry {
	epoch := epochs.At(next - 1)
	if epoch == record.NoEpoch { // a replica forgets the epochs of deleted batches
		epoch = l.EpochAt(next - 1)
	}
	if own := l.Replica(node, next); epoch == record.NoEpoch && l.durability == Lossless && len(own) > 0 {
		epoch = own[len(own)-1].LeaderEpoch
	}
	return l.Find(epoch, next)
}

// firstLacked returns the first batch of the committed tail that a replica does not have, or nil.
func (l *TrackedLog) firstLacked(s *LogState, epochs *stream.Epochs) (first *Entry) {
	for _, e := range slices.Backward(l.Committed) {
		if e.Next <= s.LogEnd && (e.Next <= s.LogStart || epochs.At(e.Next-1) == e.LeaderEpoch) {
			break
		}
		first = e
	}
	return first
}

// commit appends a batch to the committed log. A marker sets the outcome of its transaction.
func (l *TrackedLog) commit(e *Entry) {
	for i := len(l.Committed) - 1; i >= 0 && e.Decides != TxnUndecided; i-- {
		if earlier := l.Committed[i]; earlier.ProducerID == e.ProducerID {
			if earlier.Control() || earlier.Outcome != TxnUndecided {
				break
			}
			earlier.Outcome, earlier.EndedAt = e.Decides, e.BaseOffset
		}
	}
	l.Committed, l.End = append(l.Committed, e), e.Next
}

// Recommit extends the log up to end with batches that had been committed before a new leader lost them. A leader
// adopts such batches from the object store if no other batches have taken their offsets.
func (l *TrackedLog) Recommit(end record.Offset) {
	for _, e := range l.All {
		if e.CommittedIn > 0 && e.BaseOffset == l.End && e.Next <= end {
			l.commit(e)
		}
	}
}

// lose drops the batches that a new leader lacks. A lossless log keeps them, so that the oracles still expect them.
func (l *TrackedLog) lose(from record.Offset) {
	if l.durability == Lossy {
		l.Losses, l.IntactBelow = l.Losses+1, min(l.IntactBelow, from)
		l.Truncate(from)
	}
}

// Truncate drops the committed batches that end above an offset. Transactions above the tier end that lose their
// markers become undecided again.
func (l *TrackedLog) Truncate(to record.Offset) {
	kept := l.Committed[:l.IndexOf(to)]
	l.Committed, l.End = nil, 0
	for _, e := range l.All {
		e.MarkerLost = e.MarkerLost || e.Outcome != TxnUndecided && e.EndedAt > 0 && e.EndedAt >= to
		if e.IsTransactional() && e.Next > l.Stored {
			e.Outcome = TxnUndecided
		}
	}
	for _, e := range kept {
		l.commit(e)
	}
}
