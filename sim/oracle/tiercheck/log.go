// Package tiercheck implements the oracles for tiered storage (O1 to O8) and for backup (B1 to B3). They compare what
// brokers serve, store and restore with the committed logs of oracle.Tracker. The
// "tier end" of a partition is the offset up to which its records are in the object store. Start reading at Checker.
package tiercheck

import (
	"slices"

	"odradek/core/record"
	"odradek/sim/oracle"
)

// Log is one partition as its leaders have committed it.
type Log struct {
	*oracle.TrackedLog
	// Start is the highest log start offset that a leader has had.
	Start record.Offset
	// Asked is the highest offset that a client has sent in DeleteRecords.
	Asked record.Offset
	// Untiered is set once an operator has disabled tiering, which deletes the records below the local log.
	Untiered bool

	formerStart record.Offset // the highest Start before a leader lacked batches; followers may still begin there

	compacted bool
	lost      []lostRange // offset ranges whose objects the simulator has removed or corrupted

}

type lostRange struct{ from, to record.Offset }

// decidedOutcome returns the outcome of a batch's transaction, even if its marker is not committed yet: the coordinator
// has decided before it sends one. As in Kafka, a leader that has recovered its log does not wait for such a marker.
func (l *Log) decidedOutcome(b *oracle.Entry) oracle.TxnOutcome {
	for i := 0; b.Outcome == oracle.TxnUndecided && i < len(l.All); i++ {
		if m := l.All[i]; m.Decides != oracle.TxnUndecided && m.ProducerID == b.ProducerID && m.BaseOffset >= l.End &&
			m.LeaderEpoch >= b.LeaderEpoch {
			return m.Decides
		}
	}
	return b.Outcome
}

// Visible returns the records from one offset up to another that a read_committed consumer gets.
func (l *Log) Visible(from, to record.Offset) (list []oracle.Record) {
	for _, b := range l.Committed[l.IndexOf(from):] {
		for _, r := range b.Content {
			if b.Outcome == oracle.TxnCommitted && r.Offset >= from && r.Offset < to {
				list = append(list, r)
			}
		}
	}
	return list
}

// bytesAfter returns the size of the batches that leaders have appended at higher offsets.
func (l *Log) bytesAfter(b *oracle.Entry) (size int64) {
	for _, later := range l.All {
		if later.BaseOffset >= b.Next {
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

// hasLostMarkerBelow reports whether a transaction below an offset hangs, because an unclean election lost its marker.
func (l *Log) hasLostMarkerBelow(end record.Offset) bool {
	return slices.ContainsFunc(l.Committed[:l.IndexOf(end)], func(b *oracle.Entry) bool {
		return b.MarkerLost && b.Outcome == oracle.TxnUndecided
	})
}
