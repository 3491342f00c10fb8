package compaction

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// TransactionsRead tracks the transactions of a log that is read in offset order, like Kafka's
// CleanedTransactionMetadata.
type TransactionsRead struct {
	upcomingAborted []stream.AbortedTxn // aborted transactions not reached yet, by first offset
	aborted         map[record.ProducerID]*abortedRead
	// data holds the producers with data of a committed transaction whose marker has not been read yet.
	data      map[record.ProducerID]bool
	lastEnded *stream.AbortedTxn
}

type abortedRead struct {
	txn  stream.AbortedTxn
	data bool // some of its data has been read
}

func NewTransactionsRead(aborted []stream.AbortedTxn) TransactionsRead {
	return TransactionsRead{upcomingAborted: aborted, aborted: map[record.ProducerID]*abortedRead{},
		data: map[record.ProducerID]bool{}}
}

// Read processes the next batch. aborted is true for data of an aborted transaction. orphanMarker is true for a marker
// whose transaction has no data left in the log.
func (t *TransactionsRead) Read(b *record.Batch) (aborted, orphanMarker bool) {
	t.lastEnded = nil
	for len(t.upcomingAborted) > 0 && t.upcomingAborted[0].First <= b.LastOffset() {
		if a := t.upcomingAborted[0]; t.aborted[a.Producer] == nil {
			t.aborted[a.Producer] = &abortedRead{txn: a}
		}
		t.upcomingAborted = t.upcomingAborted[1:]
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
	case !ok: // An earlier compaction emptied this marker and kept only its header.
		return false, true
	case m.Commit:
		orphanMarker = !t.data[b.ProducerID]
		delete(t.data, b.ProducerID)
		return false, orphanMarker
	case a == nil:
		return false, true
	}
	delete(t.aborted, b.ProducerID)
	if a.data {
		t.lastEnded = &a.txn
	}
	return false, !a.data
}

// Ended returns the aborted transaction that the last batch ended, if the log still has data of it. Such a transaction
// must stay in the transaction index.
func (t *TransactionsRead) Ended() (stream.AbortedTxn, bool) {
	if t.lastEnded == nil {
		return stream.AbortedTxn{}, false
	}
	return *t.lastEnded, true
}
