package producer

import (
	"slices"

	"odradek/core/record"
)

// Transactions tracks the transactions of a partition that limit read_committed consumers: the open ones, and those
// whose marker is not visible yet. The zero value is empty.
type Transactions struct {
	open  []record.Offset // their first offsets, in ascending order
	ended []endedTxn      // ascending by both marker and first offset
}

// endedTxn is a transaction whose marker may be uncommitted. A transaction with a later marker and a lower first offset
// supersedes another, because it blocks consumers earlier and for longer.
type endedTxn struct{ first, marker record.Offset }

// Begin adds a transaction. Its first offset is normally the log end, but can be any offset when a log is opened.
func (t *Transactions) Begin(first record.Offset) {
	i := len(t.open)
	for i > 0 && t.open[i-1] > first {
		i--
	}
	t.open = slices.Insert(t.open, i, first)
}

// End records the marker of the transaction that began at first.
func (t *Transactions) End(first, marker record.Offset) {
	i, found := slices.BinarySearch(t.open, first)
	if !found {
		panic("invariant: end of a transaction that was never started")
	}
	t.open = slices.Delete(t.open, i, i+1)
	n := len(t.ended)
	for n > 0 && t.ended[n-1].first >= first {
		n--
	}
	t.ended = append(t.ended[:n], endedTxn{first, marker})
}

// Change applies the effect of a batch.
func (t *Transactions) Change(c TxnChange) {
	switch c.Kind {
	case TxnBegan:
		t.Begin(c.First)
	case TxnCommitted, TxnAborted:
		t.End(c.First, c.Marker)
	case TxnReset:
		for len(t.open) > 0 {
			t.End(t.open[0], c.Marker)
		}
	}
}

// Open returns the first offset of the oldest open transaction, or the given fallback if none is open.
func (t *Transactions) Open(fallback record.Offset) record.Offset {
	if len(t.open) == 0 {
		return fallback
	}
	return t.open[0]
}

// Len returns the number of open transactions.
func (t *Transactions) Len() int { return len(t.open) }

// Stable returns the last stable offset of a log that is readable up to end. That is end, or the first offset of the
// oldest transaction that is open or whose marker is not below end. The value of end must not decrease, except after a
// truncation, which rebuilds this state.
func (t *Transactions) Stable(end record.Offset) record.Offset {
	n := 0
	for n < len(t.ended) && t.ended[n].marker < end {
		n++
	}
	t.ended = slices.Delete(t.ended, 0, n)
	if len(t.ended) > 0 {
		end = min(end, t.ended[0].first)
	}
	return min(end, t.Open(end))
}
