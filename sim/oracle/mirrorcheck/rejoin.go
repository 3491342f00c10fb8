package mirrorcheck

import (
	"slices"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// After a failover, the operator rejoins the old cluster as a mirror of the new one. A rejoin saves the records that
// only the old cluster has to files, and then truncates its logs. This file verifies that no record is lost in that
// process.

// rejoinState holds the records that the operator's rejoin commands have durably saved to files.
type rejoinState struct {
	saved map[*Log][]Record
}

// BeginRejoin is called before each rejoin command of the operator. Only a rejoin may remove records from a mirrored
// topic.
func (c *Cluster) BeginRejoin() {
	if c.rejoin == nil {
		c.rejoin = &rejoinState{saved: map[*Log][]Record{}}
	}
}

// Saved records the content of a file that a rejoin has made durable.
func (c *Cluster) Saved(topic string, partition int32, records []Record) {
	if logs := c.Logs(topic); int(partition) < len(logs) {
		c.rejoin.saved[logs[partition]] = append(c.rejoin.saved[logs[partition]], records...)
		c.run.Reach(mark.MirrorSaved)
	}
}

// checkRemoval checks a metadata change that truncates or deletes a read-only log (oracles X2 and X5).
func (c *Cluster) checkRemoval(l *Log, before *image.Image) {
	_, exists := c.Image.TopicByID(l.ID.Topic)
	cuts := c.Image.Mirrored(l.ID.Topic).Partition(l.ID.Partition).Cuts
	var cut mirror.Cut
	switch {
	case !exists && before.Mirrored(l.ID.Topic).ReadOnly():
		c.run.Reach(mark.MirrorRecreated)
	case exists && len(cuts) > 0 && cuts[len(cuts)-1] != l.lastTruncation:
		cut = cuts[len(cuts)-1]
	default:
		return
	}
	if c.rejoin == nil {
		c.broken("X2", l, "the records from offset %d on are removed without a rejoin", cut.Offset)
		return
	}
	c.checkSaved(l)
	for _, x := range c.commits {
		if x.log == l {
			x.ackedAt = 0 // The rejoin may have lowered it.
		}
	}
	kept := l.Last()
	for kept != nil && kept.Next > cut.Offset {
		kept = kept.Prev
	}
	if exists && kept != l.Last() {
		c.run.Reach(mark.MirrorTruncated)
		c.checkSuperseded(l, kept)
	}
	if exists {
		l.lastTruncation, l.FencedBelow = cut, cut.Epoch
		l.Truncate(cut.Offset)
	}
}

// checkSuperseded verifies that, after a truncation, the last value of each key is not a record that compaction may
// already have removed (oracle X5).
func (c *Cluster) checkSuperseded(l *Log, kept *oracle.Entry) {
	records, _ := readCommitted(kept)
	for _, r := range oracle.LastValues(records) {
		if l.mayHaveCompacted(r) {
			c.broken("X5", l, "a rejoin truncates the records that have superseded %+v, which may be compacted away", r)
			return
		}
	}
}

// checkSaved verifies that the saved files contain every committed record of a log that the source does not have
// (oracle X5).
func (c *Cluster) checkSaved(l *Log) {
	localRecords, _ := readCommitted(l.Last())
	if l.Compacted {
		localRecords = oracle.LastValues(localRecords)
	}
	// The rejoin names the topic that it has compared with. The source may have deleted that topic since.
	var sourceRecords []Record
	if t, ok := c.Image.Topic(l.Topic); ok {
		if source := c.sourceIn(c.Image.Mirrored(t.ID), l); source != nil {
			sourceRecords = source.everVisible()
		}
	}
	for _, r := range localRecords {
		if r.Offset >= l.highestStart && !slices.Contains(sourceRecords, r) && !slices.Contains(c.rejoin.saved[l], r) {
			c.broken("X5", l, "a rejoin gives up the committed record %+v, which is neither on the source nor saved", r)
			return
		}
	}
}

// everVisible returns the records that were visible to consumers at any time. An unclean election can remove them from
// the source after a rejoin has compared the logs.
func (l *Log) everVisible() []Record {
	list, _ := readCommitted(l.Last())
	for _, b := range l.All {
		if l.Losses > 0 && l.committedAt[b] > 0 && !b.IsTransactional() {
			list = append(list, withoutTimes(b.Content)...)
		}
	}
	return list
}

// Copied returns the offset up to which a promoted log had copied its source.
func (c *Cluster) Copied(l *Log) record.Offset {
	return c.Image.Mirrored(l.ID.Topic).Partition(l.ID.Partition).Seal.Copied
}
