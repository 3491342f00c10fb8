package mirrorcheck

import (
	"fmt"
	"slices"

	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
)

// checkAppend verifies that a read-only topic gets only its source's batches, and the mirror's own markers (X1).
func (c *Cluster) checkAppend(l *Log, b *batch, state *mirror.Topic) {
	aborts := b.Control() && !b.commits
	source := c.sourceIn(state, l)
	switch {
	case state.State == mirror.Promoting && aborts, state.Held && b.Control():
	case state.State != mirror.Copying || source == nil:
		c.broken("X1", l, "the topic is %v, but its leader has appended at offset %d", state.State, b.BaseOffset)
	case b.Count == 0 && b.next > source.highestEnd:
		c.broken("X1", l, "an empty batch ends at offset %d, but the source has committed only %d offsets", b.next,
			source.highestEnd)
	case b.Count == 0:
		c.run.Reach(mark.MirrorGapFilled)
	default:
		problem := c.findOrigin(b, source)
		if problem != "" && aborts && b.BaseOffset < source.highestStart {
			c.run.Reach(mark.MirrorOvertaken) // The marker stands for offsets that the source has deleted.
		} else if problem != "" {
			c.broken("X1", l, "the mirror has appended the offsets %d to %d, but %s", b.BaseOffset, b.next-1, problem)
		}
	}
}

// findOrigin looks for the source's batch of which b is a copy, in a history that also has the mirror's earlier
// records. It returns why there is none.
func (c *Cluster) findOrigin(b *batch, source *Log) (problem string) {
	problem = "the source has never committed that batch there"
	for _, theirs := range source.all {
		if theirs.committedAt == 0 || theirs.BaseOffset != b.BaseOffset || !isCopy(b, theirs, source.Compacted) {
			continue
		}
		if problem = compareHistories(b.prev, theirs.prev, source); problem == "" {
			b.origin = theirs
			break
		}
	}
	return problem
}

// isCopy reports whether a batch has the bytes of another one, or is what compaction leaves of it.
func isCopy(b, of *batch, compacted bool) bool {
	if b.next != of.next || b.ProducerID != of.ProducerID || b.commits != of.commits {
		return false
	}
	return b.CRC == of.CRC ||
		compacted && !slices.ContainsFunc(b.records, func(r Record) bool { return !slices.Contains(of.records, r) })
}

// compareHistories describes the first difference between the mirror's log and the source's, each up to a batch. It
// ignores the offsets that the source has deleted, which no copier can compare.
func compareHistories(ours, theirs *batch, source *Log) string {
	if ours == nil || ours.origin != nil && ours.origin == theirs {
		return ""
	}
	from, have := max(source.highestStart, history(ours)[0].BaseOffset), map[record.Offset]Record{}
	for _, b := range history(ours) {
		for _, r := range b.records {
			have[r.Offset] = r
		}
	}
	for _, b := range history(theirs) {
		for _, r := range b.records {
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
	records, _ := visible(l.last)
	return l.Compacted && !slices.Contains(latest(records), r)
}

// Settled reports whether a log has no open transaction.
func (l *Log) Settled() bool {
	_, open := visible(l.last)
	return !open
}

// CheckRead compares what a read_committed consumer has got from a log, between two offsets, with the committed
// records of want. That is the same log, or its source. Of a compacted log, only each key's last value counts.
func (c *Cluster) CheckRead(name string, l, want *Log, from, to record.Offset, got []Record) {
	expected, _ := visible(want.last)
	from = max(from, l.highestStart, want.highestStart) // A new leader may have missed a DeleteRecords.
	outside := func(r Record) bool { return r.Offset < from || r.Offset >= to }
	expected, got = slices.DeleteFunc(expected, outside), slices.DeleteFunc(got, outside)
	if l.Compacted {
		expected, got = latest(expected), latest(got)
	}
	if !slices.Equal(got, expected) {
		c.broken(name, l, "from offset %d to %d, a read_committed consumer gets %v, expected %v", from, to, got,
			expected)
	}
}
