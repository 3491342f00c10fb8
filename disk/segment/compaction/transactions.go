package compaction

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// TransactionsRead follows the transactions of a log that is read from its start, as Kafka's
// CleanedTransactionMetadata does.
type TransactionsRead struct {
	coming  []stream.AbortedTxn // by first offset
	aborted map[record.ProducerID]*abortedRead
	// producers that have data of a committed transaction here, whose marker is to come
	data map[record.ProducerID]bool
	done *stream.AbortedTxn
}

type abortedRead struct {
	txn  stream.AbortedTxn
	data bool // some of it is here
}

func NewTransactionsRead(aborted []stream.AbortedTxn) TransactionsRead {
	return TransactionsRead{coming: aborted, aborted: map[record.ProducerID]*abortedRead{},
		data: map[record.ProducerID]bool{}}
}

// Read takes in the next batch. aborted: it is data of an aborted transaction. idle: it is a marker, and no
// data of its transaction is left.
func (t *TransactionsRead) Read(b *record.Batch) (aborted, idle bool) {
	t.done = nil
	for len(t.coming) > 0 && t.coming[0].First <= b.LastOffset() {
		if a := t.coming[0]; t.aborted[a.Producer] == nil {
			t.aborted[a.Producer] = &abortedRead{txn: a}
		}
		t.coming = t.coming[1:]
	}
	if b.Attributes&record.AttrTransactional == 0 {
		return false, false
	}
	a := t.aborted[b.ProducerID]
	if !b.Control() {
		if a == nil {
			t.data[b.ProducerID] = true
			return false, false
		}
		a.data = true
		return true, false
	}
	m, ok := b.Marker()
	switch {
	case !ok: // emptied before: only its header is wanted
		return false, true
	case m.Commit:
		idle = !t.data[b.ProducerID]
		delete(t.data, b.ProducerID)
		return false, idle
	case a == nil:
		return false, true
	}
	delete(t.aborted, b.ProducerID)
	if a.data {
		t.done = &a.txn
	}
	return false, !a.data
}

// Ended returns the aborted transaction that the batch read last ended, if data of it is here: it stays in the index.
func (t *TransactionsRead) Ended() (stream.AbortedTxn, bool) {
	if t.done == nil {
		return stream.AbortedTxn{}, false
	}
	return *t.done, true
}
