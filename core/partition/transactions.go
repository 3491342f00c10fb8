package partition

import (
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// LastStable returns the first offset that readers of committed records do not get: behind what consumers may read, and behind every transaction of which they cannot know how it ended.
func (p *Partition) LastStable() record.Offset {
	return max(p.txns.Stable(p.ReadEnd()), min(p.Start, p.ReadEnd()))
}

// OpenTransactions returns how many transactions are open, and the first offset of the oldest one.
func (p *Partition) OpenTransactions() (n int, oldest record.Offset) {
	return p.txns.Len(), p.txns.Open(record.NoOffset)
}

// RestoreTransactions takes over the open transactions of a log that was taken up or cut.
func (p *Partition) RestoreTransactions(entries []producer.Entry) {
	p.txns, p.aborted, p.markers = producer.Transactions{}, nil, markers{}
	for i := range entries {
		if entries[i].Marked {
			p.markers.end = p.Ends.Log // recovery does not report where the markers are
		}
		if entries[i].Open {
			p.txns.Begin(entries[i].TxnFirst)
		}
	}
}

// Transacted enters what the batch appended last did to its producer's transaction. If that was aborted, the disk must enter it in the segment's index.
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

// AbortedWithin returns the aborted transactions that have records from an offset in the tail ring on, and begin below limit.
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
