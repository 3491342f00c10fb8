package producer

import (
	"slices"

	"odradek/core/record"
)

// Transactions are those of one partition that readers of committed records must not read into: the open ones, and those that ended with a marker which readers do not see yet.
// The zero value has none.
type Transactions struct {
	open  []record.Offset // first offsets, rising
	ended []endedTxn      // rising by marker and by first
}

// endedTxn is a transaction whose marker may not be committed yet. Of two, the one with the later marker and the lower first offset says all: it holds readers back further, and longer.
type endedTxn struct{ first, marker record.Offset }

// Begin enters a transaction that began at first, the end of the log until now, or at any place when a log is taken up.
func (t *Transactions) Begin(first record.Offset) {
	i := len(t.open)
	for i > 0 && t.open[i-1] > first {
		i--
	}
	t.open = slices.Insert(t.open, i, first)
}

// End ends the transaction that began at first with a marker.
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

// Change carries out what a batch did.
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

// Open returns the first offset of the oldest open transaction, or otherwise.
func (t *Transactions) Open(otherwise record.Offset) record.Offset {
	if len(t.open) == 0 {
		return otherwise
	}
	return t.open[0]
}

// Len returns how many are open.
func (t *Transactions) Len() int { return len(t.open) }

// Stable returns the last stable offset of a log that can be read up to end: end, or the first offset of the oldest transaction that is open or whose marker is not below end. end does not fall but
// with a log that is cut, of which everything is entered anew.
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
