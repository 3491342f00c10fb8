package mirrorcheck

import (
	"slices"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
)

// commit is an offset that a client or a round has sent to a cluster for the pipeline's group.
type commit struct {
	log     *Log
	offset  record.Offset
	ackedAt record.UnixMillis // 0: it is not acknowledged, or a round has sent it
}

// Committing records an offset that is about to be sent. Call the result when the cluster has acknowledged it.
func (c *Cluster) Committing(l *Log, offset record.Offset) (acked func(record.UnixMillis)) {
	x := &commit{log: l, offset: offset}
	c.commits = append(c.commits, x)
	return func(now record.UnixMillis) { x.ackedAt = now }
}

// stableCopy returns the source of a log that is being copied, unless either of them may have lost records.
func (c *Cluster) stableCopy(l *Log) *Log {
	state := c.Image.Mirrored(l.ID.Topic)
	if state == nil || state.State != mirror.Copying || slices.Contains(c.Unclean, l.Topic) ||
		slices.Contains(c.other.Unclean, l.Topic) {
		return nil
	}
	return c.SourceOf(l)
}

// CheckCopiedOffset verifies that the output which preceded an input offset has arrived before it (X3). The source's
// log output had reached end when that offset was committed.
func (c *Cluster) CheckCopiedOffset(output *Log, end record.Offset) {
	for _, l := range c.Logs(output.Topic) {
		// A round does not wait for a topic that was stopped when it began.
		covered := c.rejoin == nil || c.stableCopy(l) != nil &&
			c.Image.Mirrored(l.ID.Topic).Generation <= c.Image.Mirror(Name).Point.Covers
		if c.stableCopy(l) == output && covered && l.End < end {
			c.broken("X3", l, "a round commits an input offset whose output ends at offset %d, but the mirror has "+
				"only %d offsets", end, l.End)
		}
	}
}

// checkPoint verifies that a topic has all records and offsets that its source committed before a new recovery point
// (X3).
func (c *Cluster) checkPoint(t *image.Topic, before *image.Image) {
	m, was, state := c.Image.Mirror(Name), before.Mirror(Name), c.Image.Mirrored(t.ID)
	if m == nil || state == nil || was != nil && was.Point == m.Point || state.Generation > m.Point.Covers {
		return
	}
	for _, l := range c.Logs(t.Name) {
		source := c.stableCopy(l)
		if source == nil {
			continue
		}
		c.run.Reach(mark.MirrorPoint)
		for b := source.last; b != nil && b.next > l.End; b = b.prev {
			if b.committedAt < m.Point.Time {
				c.broken("X3", l, "the recovery point is %d, but the mirror lacks offset %d, which the source "+
					"committed at %d", m.Point.Time, b.next-1, b.committedAt)
			}
		}
		for _, theirs := range c.other.commits {
			covers := func(x *commit) bool { return x.log == l && x.offset >= theirs.offset }
			if theirs.log == source && theirs.ackedAt > 0 && theirs.ackedAt < m.Point.Time &&
				!slices.ContainsFunc(c.commits, covers) {
				c.broken("X3", l, "the recovery point is %d, but the mirror lacks the group's offset %d, which the "+
					"source committed at %d", m.Point.Time, theirs.offset, theirs.ackedAt)
			}
		}
	}
}
