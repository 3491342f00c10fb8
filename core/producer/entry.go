package producer

import "odradek/core/record"

// Window is the number of batches remembered for each producer id: as many as a client may have in flight (KIP-185).
const Window = 5

// Appended is one remembered batch.
type Appended struct {
	FirstSequence int32
	LastSequence  int32
	BaseOffset    record.Offset
	LastOffset    record.Offset
	Timestamp     record.UnixMillis // max timestamp of the batch
}

// Entry is the state of one producer id: what recovery finds and a snapshot holds. Batches[:Count] rise by sequence.
type Entry struct {
	ID      record.ProducerID
	Epoch   int16
	Count   int8
	Batches [Window]Appended

	Open     bool          // a transaction is open in the partition
	TxnFirst record.Offset // Open: its first offset

	Marked           bool // a marker has come
	CoordinatorEpoch int32
}

// TxnKind is what a batch does to the transaction of its producer.
type TxnKind uint8

// The kinds of TxnChange.
const (
	TxnUnchanged TxnKind = iota
	TxnBegan
	TxnCommitted
	TxnAborted
	TxnReset // a reset marker has ended all transactions
)

// TxnChange is what a batch did to the transaction of its producer. Marker is the offset of the marker that ended it.
type TxnChange struct {
	Kind     TxnKind
	Producer record.ProducerID
	First    record.Offset
	Marker   record.Offset
}

// Enter takes in a batch of the producer that has its offset; of a control batch it reads the record, too. Nothing is checked: see State.Appended.
// A new epoch forgets the batches, but not the open transaction: the marker that ends it may be what brings the epoch.
func (e *Entry) Enter(b *record.Batch) TxnChange {
	if b.Resets() { // the caller forgets the other producers
		*e = Entry{ID: e.ID, Epoch: b.ProducerEpoch, Marked: true}
		return TxnChange{Kind: TxnReset, Producer: e.ID, Marker: b.LastOffset()}
	}
	if b.Control() {
		e.begin(b.ProducerEpoch)
		return e.mark(b)
	}
	e.Remember(b.ProducerEpoch, appendedOf(b))
	if e.Open || b.Attributes&record.AttrTransactional == 0 {
		return TxnChange{}
	}
	e.Open, e.TxnFirst = true, b.BaseOffset
	return TxnChange{Kind: TxnBegan, Producer: e.ID, First: b.BaseOffset}
}

// Remember enters a batch of an epoch.
func (e *Entry) Remember(epoch int16, a Appended) {
	e.begin(epoch)
	if e.Count == Window {
		copy(e.Batches[:], e.Batches[1:])
		e.Count--
	}
	e.Batches[e.Count] = a
	e.Count++
}

// begin forgets the batches of another epoch.
func (e *Entry) begin(epoch int16) {
	if e.Epoch != epoch {
		e.Epoch, e.Count, e.Batches = epoch, 0, [Window]Appended{}
	}
}

// mark ends the open transaction. A marker without one, as TV2 aborts may have it, is only remembered.
func (e *Entry) mark(b *record.Batch) TxnChange {
	m, ok := b.Marker()
	if !ok {
		return TxnChange{}
	}
	e.Marked, e.CoordinatorEpoch = true, m.CoordinatorEpoch
	if !e.Open {
		return TxnChange{}
	}
	c := TxnChange{Kind: TxnAborted, Producer: e.ID, First: e.TxnFirst, Marker: b.LastOffset()}
	if m.Commit {
		c.Kind = TxnCommitted
	}
	e.Open, e.TxnFirst = false, 0
	return c
}

// appendedOf is what is remembered of a batch. One without a sequence, as coordinators write offsets within a transaction, is followed by 0.
func appendedOf(b *record.Batch) Appended {
	last := b.LastSequence()
	if b.BaseSequence < 0 {
		last = record.NoSequence
	}
	return Appended{FirstSequence: b.BaseSequence, LastSequence: last, BaseOffset: b.BaseOffset, LastOffset: b.LastOffset(), Timestamp: b.MaxTimestamp}
}

// Last is where a producer has its last batch: compaction keeps at least that batch's header, since nothing else tells the next sequence after a restart.
type Last struct {
	ID     record.ProducerID
	Epoch  int16
	Offset record.Offset // of the batch's last record; NoOffset: only markers are known
}

// Last returns it.
func (e *Entry) Last() Last {
	l := Last{ID: e.ID, Epoch: e.Epoch, Offset: record.NoOffset}
	if e.Count > 0 {
		l.Offset = e.Batches[e.Count-1].LastOffset
	}
	return l
}
