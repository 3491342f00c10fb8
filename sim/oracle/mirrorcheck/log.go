// Package mirrorcheck implements the oracles X1 to X6, which check cluster mirroring. It compares the committed
// logs of two clusters, and shares no logic with the broker or with the code that copies records. Start reading
// at Cluster.
package mirrorcheck

import (
	"fmt"
	"slices"

	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// Record is one record of a log, without its timestamp.
type Record = oracle.Record

// Log is one partition of one cluster.
type Log struct {
	*oracle.TrackedLog
	Compacted bool
	// Start is the latest leader's log start offset.
	Start record.Offset

	highestStart, highestEnd record.Offset
	requestedStart           record.Offset // the highest offset of a DeleteRecords while the topic was writable
	lastTruncation           mirror.Cut    // the truncation of the latest rejoin

	committedAt map[*oracle.Entry]record.UnixMillis // when any leader, even a deposed one, first committed a batch
	copies      map[*oracle.Entry]*oracle.Entry     // for each copy in the other cluster, its original in this log
}

// batchesUpTo returns the batches up to b in the order of their offsets.
func batchesUpTo(b *oracle.Entry) (list []*oracle.Entry) {
	for ; b != nil; b = b.Prev {
		list = append(list, b)
	}
	slices.Reverse(list)
	return list
}

// readCommitted returns the records that a read_committed consumer receives up to the batch last, and whether a
// transaction is still open there.
func readCommitted(last *oracle.Entry) (list []Record, open bool) {
	pending := map[record.ProducerID][]Record{}
	for _, b := range batchesUpTo(last) {
		switch {
		case b.Control() && b.ProducerID == record.ResetProducer:
			clear(pending)
		case b.Control() && b.Count > 0:
			if b.Decides == oracle.TxnCommitted {
				list = append(list, pending[b.ProducerID]...)
			}
			delete(pending, b.ProducerID)
		case !b.IsTransactional():
			list = append(list, withoutTimes(b.Content)...)
		case b.Count > 0:
			pending[b.ProducerID] = append(pending[b.ProducerID], withoutTimes(b.Content)...)
		}
	}
	slices.SortFunc(list, func(a, b Record) int { return int(a.Offset - b.Offset) })
	return list, len(pending) > 0
}

// Holds reports whether any leader has committed a record. That may be a deposed leader whose successor has not
// advanced its high watermark yet.
func (l *Log) Holds(r Record) bool {
	return slices.ContainsFunc(l.All, func(b *oracle.Entry) bool {
		return l.committedAt[b] > 0 && slices.Contains(withoutTimes(b.Content), r)
	})
}

// History returns an identifier for the current version of the log. It changes when a rejoin truncates the log, because
// other records then reuse the offsets.
func (l *Log) History() string { return fmt.Sprintf("%v/%d", l.ID.Topic, l.lastTruncation.Epoch) }

// Records decodes the records of a batch. A marker has none.
func Records(b *record.Batch, codec record.Codec) []Record {
	return withoutTimes(oracle.Decode(b, codec))
}

func withoutTimes(records []Record) []Record {
	list := slices.Clone(records)
	for i := range list {
		list[i].Time = 0
	}
	return list
}
