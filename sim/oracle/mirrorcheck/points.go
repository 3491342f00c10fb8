package mirrorcheck

import (
	"slices"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// offsetCommit is an offset of the test application's group that a client has sent to a cluster, or that the
// mirror has stored there.
type offsetCommit struct {
	log     *Log
	offset  record.Offset
	ackedAt record.UnixMillis // 0 if it is not acknowledged, or if the mirror sent it
}

// Committing records an offset commit that is about to be sent. Call the returned function when the cluster has
// acknowledged the commit.
func (c *Cluster) Committing(l *Log, offset record.Offset) (acked func(record.UnixMillis)) {
	x := &offsetCommit{log: l, offset: offset}
	c.commits = append(c.commits, x)
	return func(now record.UnixMillis) { x.ackedAt = now }
}

// ProposedPoint records the true time of a recovery point, whose own time comes from a broker's clock.
func (c *Cluster) ProposedPoint(p mirror.Point, trueTime record.UnixMillis) {
	c.pointTimes[p] = trueTime
}

// RecoveryPoint returns the true time of the recovery point of a log that is being copied, or 0.
func (c *Cluster) RecoveryPoint(l *Log) record.UnixMillis {
	m, state := c.Image.Mirror(Name), c.Image.Mirrored(l.ID.Topic)
	if state == nil || state.State != mirror.Copying || state.Generation > m.Point.Covers {
		return 0
	}
	return c.pointTimes[m.Point]
}

// MayHaveLostRecords reports whether the log's topic has had an unclean election in either cluster.
func (c *Cluster) MayHaveLostRecords(l *Log) bool {
	return oracle.Exempt(c.run, slices.Contains(c.Unclean, l.Topic) || slices.Contains(c.other.Unclean, l.Topic),
		mark.ExemptUncleanMirror)
}

// CheckAdvancedOffset is called when the mirror raises an input offset. It verifies that the output is not in a topic
// that the source has recreated and the mirror has stopped (oracle X3).
func (c *Cluster) CheckAdvancedOffset(output *Log) {
	for _, l := range c.Logs(output.Topic) {
		if state := c.Image.Mirrored(l.ID.Topic); state != nil && state.State == mirror.Stopped && !state.Held &&
			state.SourceID != output.ID.Topic && !c.MayHaveLostRecords(l) {
			c.broken("X3", l, "a round raises an input offset whose output is in this stopped topic")
		}
	}
}

// reliableSource returns the source of a log that is being copied, unless either of them may have lost records.
func (c *Cluster) reliableSource(l *Log) *Log {
	state := c.Image.Mirrored(l.ID.Topic)
	if state == nil || state.State != mirror.Copying || c.MayHaveLostRecords(l) {
		return nil
	}
	return c.SourceOf(l)
}

// CheckCopiedOffset is called when the mirror copies a committed input offset of the test application. It verifies that
// the mirror already has the output that the application produced before that commit (oracle X3). output is the output
// log in the source cluster, and end was its end offset at the time of the commit.
func (c *Cluster) CheckCopiedOffset(output *Log, end record.Offset) {
	for _, l := range c.Logs(output.Topic) {
		// A round of offset copying does not wait for a topic that was stopped when the round began.
		covered := c.rejoin == nil || c.reliableSource(l) != nil &&
			c.Image.Mirrored(l.ID.Topic).Generation <= c.Image.Mirror(Name).Point.Covers
		if c.reliableSource(l) == output && covered && l.End < end {
			c.broken("X3", l, "a round commits an input offset whose output ends at offset %d, but the mirror has "+
				"only %d offsets", end, l.End)
		}
	}
}

// checkPoint runs when the mirror reports a new recovery point. It verifies that a mirrored topic has all records and
// group offsets that its source committed before the time of that recovery point (oracle X3).
func (c *Cluster) checkPoint(t *image.Topic, before *image.Image) {
	m, was, state := c.Image.Mirror(Name), before.Mirror(Name), c.Image.Mirrored(t.ID)
	if m == nil || state == nil || was != nil && was.Point == m.Point || state.Generation > m.Point.Covers {
		return
	}
	point := c.pointTimes[m.Point]
	c.checkPartitionCount(t, point)
	for _, l := range c.Logs(t.Name) {
		source := c.reliableSource(l)
		if source == nil {
			continue
		}
		c.run.Reach(mark.MirrorPoint)
		for b := source.Last(); b != nil && b.Next > l.End; b = b.Prev {
			if source.committedAt[b] < point {
				c.broken("X3", l, "the recovery point is %d, but the mirror lacks offset %d, which the source "+
					"committed at %d", point, b.Next-1, source.committedAt[b])
			}
		}
		for _, sourceCommit := range c.other.commits {
			covers := func(x *offsetCommit) bool { return x.log == l && x.offset >= sourceCommit.offset }
			if sourceCommit.log == source && sourceCommit.ackedAt > 0 && sourceCommit.ackedAt < point &&
				!slices.ContainsFunc(c.commits, covers) {
				c.broken("X3", l, "the recovery point is %d, but the mirror lacks the group's offset %d, which the "+
					"source committed at %d", point, sourceCommit.offset, sourceCommit.ackedAt)
			}
		}
	}
}

// checkPartitionCount verifies that a mirrored topic has every source partition that had committed records before the
// recovery point (oracle X3).
func (c *Cluster) checkPartitionCount(t *image.Topic, point record.UnixMillis) {
	first := c.reliableSource(c.Logs(t.Name)[0])
	for _, source := range c.other.logs {
		if first == nil || source.ID.Topic != first.ID.Topic || int(source.ID.Partition) < len(t.Partitions) {
			continue
		}
		if batches := batchesUpTo(source.Last()); len(batches) > 0 && source.committedAt[batches[0]] < point {
			c.broken("X3", source, "the recovery point is %d, but the mirror lacks this partition, whose first batch "+
				"the source committed at %d", point, source.committedAt[batches[0]])
		}
	}
}
