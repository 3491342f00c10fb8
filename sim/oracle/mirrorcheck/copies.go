package mirrorcheck

import (
	"fmt"
	"slices"

	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// checkAppend verifies that a read-only topic receives only batches of its source, and markers that the mirror itself
// writes (oracle X1).
func (c *Cluster) checkAppend(l *Log, b *oracle.Entry, state *mirror.Topic) {
	aborts := b.Control() && b.Decides != oracle.TxnCommitted
	source := c.sourceIn(state, l)
	switch {
	case state.State == mirror.Promoting && aborts, state.Held && b.Control():
	case state.State != mirror.Copying || source == nil:
		c.broken("X1", l, "the topic is %v, but its leader has appended at offset %d", state.State, b.BaseOffset)
	case b.Count == 0 && b.Next > source.highestEnd:
		c.broken("X1", l, "an empty batch ends at offset %d, but the source has committed only %d offsets", b.Next,
			source.highestEnd)
	case b.Count == 0:
		c.run.Reach(mark.MirrorGapFilled)
	default:
		problem := c.findOrigin(b, source)
		if problem != "" && aborts && b.BaseOffset < source.highestStart {
			c.run.Reach(mark.MirrorOvertaken) // The marker replaces offsets that the source has deleted.
		} else if problem != "" {
			c.broken("X1", l, "the mirror has appended the offsets %d to %d, but %s", b.BaseOffset, b.Next-1, problem)
		}
	}
}

// findOrigin finds the source batch that b is a copy of, and records it. The source's log before that batch must
// match the mirror's earlier records. If there is no such batch, findOrigin returns the reason.
func (c *Cluster) findOrigin(b *oracle.Entry, source *Log) (problem string) {
	problem = "the source has never committed that batch there"
	for _, sourceBatch := range source.All {
		if source.committedAt[sourceBatch] == 0 || sourceBatch.BaseOffset != b.BaseOffset ||
			!isCopy(b, sourceBatch, source.Compacted) {
			continue
		}
		if problem = compareHistories(b.Prev, sourceBatch.Prev, source); problem == "" {
			source.copies[b] = sourceBatch
			break
		}
	}
	return problem
}

// isCopy reports whether b has the same bytes as another batch, or could result from compacting that batch.
func isCopy(b, of *oracle.Entry, compacted bool) bool {
	if b.Next != of.Next || b.ProducerID != of.ProducerID || b.Decides != of.Decides {
		return false
	}
	return b.CRC == of.CRC ||
		compacted && !slices.ContainsFunc(b.Content, func(r Record) bool { return !slices.Contains(of.Content, r) })
}

// compareHistories describes the first difference between the mirror's log and the source's log, each up to the given
// batch. It ignores the offsets that the source has deleted, because the mirror cannot compare them either.
func compareHistories(mirrorBatch, sourceBatch *oracle.Entry, source *Log) string {
	if mirrorBatch == nil || source.copies[mirrorBatch] != nil && source.copies[mirrorBatch] == sourceBatch {
		return ""
	}
	from, have := max(source.highestStart, batchesUpTo(mirrorBatch)[0].BaseOffset), map[record.Offset]Record{}
	for _, b := range batchesUpTo(mirrorBatch) {
		for _, r := range withoutTimes(b.Content) {
			have[r.Offset] = r
		}
	}
	for _, b := range batchesUpTo(sourceBatch) {
		for _, r := range withoutTimes(b.Content) {
			switch own, ok := have[r.Offset]; {
			case r.Offset < from || own == r:
			case ok:
				return fmt.Sprintf("it has %+v where that history of the source has %+v", own, r)
			case !source.mayHaveCompacted(r):
				return fmt.Sprintf("it has skipped %+v", r)
			}
		}
	}
	return ""
}

// mayHaveCompacted reports whether compaction may remove a record: it is a tombstone, aborted or superseded.
func (l *Log) mayHaveCompacted(r Record) bool {
	records, _ := readCommitted(l.Last())
	return l.Compacted && !slices.Contains(oracle.LastValues(records), r)
}

// Settled reports whether a log has no open transaction.
func (l *Log) Settled() bool {
	_, open := readCommitted(l.Last())
	return !open
}

// CheckRead compares the records that a read_committed consumer received from a log in the range [from, to) with the
// committed records of want. want is either the same log or its source. For a compacted log, only the last value of
// each key is compared.
func (c *Cluster) CheckRead(name string, l, want *Log, from, to record.Offset, got []Record) {
	expected, _ := readCommitted(want.Last())
	from = max(from, l.highestStart, want.highestStart) // A new leader may have missed a DeleteRecords.
	outside := func(r Record) bool { return r.Offset < from || r.Offset >= to }
	expected, got = slices.DeleteFunc(expected, outside), slices.DeleteFunc(got, outside)
	if l.Compacted {
		expected, got = oracle.LastValues(expected), oracle.LastValues(got)
	}
	if !slices.Equal(got, expected) {
		c.broken(name, l, "from offset %d to %d, a read_committed consumer gets %v, expected %v", from, to, got,
			expected)
	}
}
