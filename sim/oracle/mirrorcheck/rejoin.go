package mirrorcheck

import (
	"slices"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/sim/mark"
)

// rejoin has the files that the operator's rejoin commands have made durable.
type rejoin struct {
	saved   map[*Log][]Record
	sources []*Log // when the latest command began. The source may delete a topic after the comparison.
}

// BeginRejoin is called before each rejoin command of the operator. Without one, nothing may remove a copy's records.
func (c *Cluster) BeginRejoin() {
	if c.rejoin == nil {
		c.rejoin = &rejoin{saved: map[*Log][]Record{}}
	}
	c.rejoin.sources = c.other.Logs(c.topics...)
}

// Saved records the content of a file that a rejoin has made durable.
func (c *Cluster) Saved(topic string, partition int32, records []Record) {
	if logs := c.Logs(topic); int(partition) < len(logs) {
		c.rejoin.saved[logs[partition]] = append(c.rejoin.saved[logs[partition]], records...)
		c.run.Reach(mark.MirrorSaved)
	}
}

// checkRemoval looks for metadata that truncates or deletes a read-only log (X2 and X5).
func (c *Cluster) checkRemoval(l *Log, before *image.Image) {
	_, exists := c.Image.TopicByID(l.ID.Topic)
	cuts := c.Image.Mirrored(l.ID.Topic).Partition(l.ID.Partition).Cuts
	var cut mirror.Cut
	switch {
	case !exists && before.Mirrored(l.ID.Topic).ReadOnly():
		c.run.Reach(mark.MirrorRecreated)
	case exists && len(cuts) > 0 && cuts[len(cuts)-1] != l.cut:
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
	kept := l.last
	for kept != nil && kept.next > cut.Offset {
		kept = kept.prev
	}
	if exists && kept != l.last {
		c.run.Reach(mark.MirrorTruncated)
		c.checkSuperseded(l, kept)
	}
	if exists {
		l.cut = cut
		l.setLast(kept)
	}
}

// checkSuperseded verifies that a truncation makes no record current that compaction may have removed (X5).
func (c *Cluster) checkSuperseded(l *Log, kept *batch) {
	records, _ := visible(kept)
	for _, r := range latest(records) {
		if l.mayHaveCompacted(r) {
			c.broken("X5", l, "a rejoin truncates the records that have superseded %+v, which may be compacted away", r)
			return
		}
	}
}

// checkSaved verifies that the files have every committed record of a log that the source has not committed (X5).
func (c *Cluster) checkSaved(l *Log) {
	ours, _ := visible(l.last)
	if l.Compacted {
		ours = latest(ours)
	}
	var theirs []Record
	for _, source := range slices.Concat(c.other.Logs(l.Topic), c.rejoin.sources) {
		if source.Topic == l.Topic && source.ID.Partition == l.ID.Partition {
			theirs = append(theirs, source.everVisible()...)
		}
	}
	for _, r := range ours {
		if r.Offset >= l.highestStart && !slices.Contains(theirs, r) && !slices.Contains(c.rejoin.saved[l], r) {
			c.broken("X5", l, "a rejoin gives up the committed record %+v, which is neither on the source nor saved", r)
			return
		}
	}
}

// everVisible returns the records that were visible in any committed history. An unclean election can remove them from
// the source after a rejoin has compared the logs.
func (l *Log) everVisible() []Record {
	list, _ := visible(l.last)
	for _, b := range l.all {
		if l.Losses > 0 && b.committedAt > 0 && !b.transactional() {
			list = append(list, b.records...)
		}
	}
	return list
}

// Copied returns the end of the records that a promoted log has copied.
func (c *Cluster) Copied(l *Log) record.Offset {
	return c.Image.Mirrored(l.ID.Topic).Partition(l.ID.Partition).Seal.Copied
}
