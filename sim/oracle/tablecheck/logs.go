package tablecheck

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// partitionLog is one partition of one topic ID.
type partitionLog struct {
	*oracle.TrackedLog
	// visible lists the batches that any leader or a clone has committed. Their links give each history of the log.
	visible     []*oracle.Entry
	committedAt map[*oracle.Entry]int64

	start     record.Offset // the highest log start of any replica
	compacted record.Offset // the highest end of any compaction
	trimmed   record.Offset // the highest offset in a DeleteRecords request
}

// deliveredHold is the last hold that a process has received.
type deliveredHold struct {
	life uint32
	read Version
}

func (c *Checker) log(id stream.ID) *partitionLog {
	for _, l := range c.logs {
		if l.ID == id {
			return l
		}
	}
	l := &partitionLog{TrackedLog: c.Tracker.Log(id, c.Topic), committedAt: map[*oracle.Entry]int64{}}
	c.logs = append(c.logs, l)
	return l
}

// Visible records that a writer can read a batch, which may be nil, and its predecessors.
func (c *Checker) Visible(id stream.ID, e *oracle.Entry) {
	for l := c.log(id); e != nil && l.committedAt[e] == 0; e = e.Prev {
		l.visible, l.committedAt[e] = append(l.visible, e), c.Now()
	}
}

// Trimming records a DeleteRecords request, which overrides the hold.
func (c *Checker) Trimming(id stream.ID, offset record.Offset) {
	l := c.log(id)
	l.trimmed = max(l.trimmed, offset)
}

// HoldDelivered records that a process has received the result of a read of the table.
func (c *Checker) HoldDelivered(s *oracle.Step, read Version) {
	c.holds[s.Node] = deliveredHold{s.Life, read}
}

// Observe applies one step of a node, after the tracker.
func (c *Checker) Observe(s *oracle.Step) {
	for _, change := range c.Tracker.Changes {
		if change.Log.Topic != c.Topic {
			continue
		}
		switch id := change.Log.ID; change.Kind {
		case oracle.BatchCommitted:
			c.Visible(id, change.Entry)
			c.log(id).committedAt[change.Entry] = c.Now() // a lost batch can be committed again
		case oracle.BatchesLacked:
			if change.Entry.BaseOffset < c.highest(c.log(id), c.Version()) {
				c.Run.Reach(mark.TableAheadOfLog)
			}
		case oracle.LeaderObserved:
			c.Visible(id, change.Entry)
		}
	}
	for _, l := range c.logs {
		c.checkHold(s, l)
	}
}

// checkHold verifies that retention and compaction do not pass the table (I2).
func (c *Checker) checkHold(s *oracle.Step, l *partitionLog) {
	if state, ok := s.Core.Look(l.ID); ok && state.LogStart-state.Remote > l.start {
		l.start = state.LogStart - state.Remote
		limit := c.limit(s, l)
		if c.Tiered { // an expiry takes effect through the metadata, later and on all replicas
			limit = c.highest(l, 0)
		}
		if l.start > max(limit, l.trimmed) {
			c.fail("I2", "node %d has deleted partition %d up to offset %d, but the table allows only %d", s.Node,
				l.ID.Partition, l.start, limit)
		}
		c.Run.Reach(mark.TableLogDeleted)
	}
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i]
		if job.Kind != contract.JobCompact || job.Stream != l.ID {
			continue
		}
		to := job.Compact.To
		if limit := c.limit(s, l); to > max(limit, job.Compact.From) {
			c.fail("I2", "node %d compacts partition %d up to offset %d, but the table allows only %d", s.Node,
				l.ID.Partition, to, limit)
		}
		l.compacted = max(l.compacted, to)
		c.Run.Reach(mark.TableLogCompacted)
	}
}

// limit returns the highest offset that a process can have read from the table.
func (c *Checker) limit(s *oracle.Step, l *partitionLog) record.Offset {
	if hold, ok := c.holds[s.Node]; ok && hold.life == s.Life {
		return c.highest(l, hold.read)
	}
	return 0
}
