package partition

import (
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// LastStable returns the last stable offset, which is the limit for read_committed consumers. It is at most the
// readable end of the log, and precedes every transaction whose outcome is not visible yet.
func (p *Partition) LastStable() record.Offset {
	return max(p.txns.Stable(p.ReadEnd()), min(p.Start, p.ReadEnd()))
}

// OpenTransactions returns how many transactions are open, and the first offset of the oldest one.
func (p *Partition) OpenTransactions() (n int, oldest record.Offset) {
	return p.txns.Len(), p.txns.Open(record.NoOffset)
}

// RestoreTransactions rebuilds the open transactions after a log was opened or truncated.
func (p *Partition) RestoreTransactions(entries []producer.Entry) {
	p.txns, p.aborted, p.markers = producer.Transactions{}, nil, unsyncedMarkers{}
	p.deferredEnd = 0 // a truncation syncs what it keeps
	for i := range entries {
		if entries[i].Marked {
			p.markers.end, p.markers.recovered = p.Ends.Log, p.Ends.Log // the markers may be anywhere
		}
		if entries[i].Open {
			p.txns.Begin(entries[i].TxnFirst)
		}
	}
}

// Transacted applies the effect of the last appended batch on its transaction. For an abort, it returns the entry that
// the disk layer must add to the segment's transaction index.
func (p *Partition) Transacted(c producer.TxnChange) *stream.AbortedTxn {
	p.txns.Change(c)
	if c.Kind != producer.TxnAborted {
		return nil
	}
	a := stream.AbortedTxn{Producer: c.Producer, First: c.First, Last: c.Marker, Stable: p.txns.Open(c.Marker + 1)}
	for len(p.aborted) > 0 && !p.Ring.Covers(p.aborted[0].Last) {
		p.aborted = p.aborted[1:]
	}
	p.aborted = append(p.aborted, a)
	return &a
}

// AbortedWithin returns the aborted transactions that overlap the range from from to limit. The offset from must be in
// the in-memory cache of recent batches.
func (p *Partition) AbortedWithin(from, limit record.Offset) []stream.AbortedTxn {
	var list []stream.AbortedTxn
	for i := range p.aborted {
		if a := &p.aborted[i]; a.Last >= from && a.First < limit {
			list = append(list, *a)
		}
	}
	stream.SortAborted(list)
	return list
}
