package sharecheck

import (
	"math"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// stateVersion is the committed state of a share partition during a range of events.
type stateVersion struct {
	start     int64
	offsets   []deliveryState // from start onward, without trailing zero values
	completed int32
	until     int64
}

func (v *stateVersion) at(offset int64) deliveryState {
	if i := offset - v.start; i >= 0 && i < int64(len(v.offsets)) {
		return v.offsets[i]
	}
	return deliveryState{}
}

func (v *stateVersion) finished(offset int64) bool {
	return offset < v.start || v.at(offset).finished()
}

// isUndeliverable reports whether a record must never be delivered again.
func (v *stateVersion) isUndeliverable(offset int64) bool {
	return offset < v.start || v.at(offset).state != available
}

func (v *stateVersion) merge(b stateBatch) {
	for o := max(b.first, v.start); o <= b.last; o++ {
		if b.outranks(v.at(o)) {
			v.offsets = append(v.offsets, make([]deliveryState, max(0, int(o-v.start)+1-len(v.offsets)))...)
			v.offsets[o-v.start] = b.deliveryState
		}
	}
}

// generation is the state of a share partition from one initialization to the next.
type generation struct {
	*stateVersion // the newest version
	versions      []*stateVersion
	stateEpoch    int32
	created       int64
	assigned      bool // the group coordinator has assigned the partition to a member
	histories     map[int64]*history
}

// history is what has happened to one offset in a generation.
type history struct {
	acks       ackSet               // the acknowledgement types sent by members that held the record
	deliveries int16                // the highest delivery count
	releasedAt map[int16]clock.Time // for each delivery count, when its release was committed
	archiving  bool
	deadLetter bool
}

func (g *generation) history(offset int64) *history {
	if g.histories[offset] == nil {
		g.histories[offset] = &history{}
	}
	return g.histories[offset]
}

func (g *generation) live() bool { return g.until == math.MaxInt64 }

// current returns the live generation, or nil.
func (p *partition) current() *generation {
	if n := len(p.generations); n > 0 && p.generations[n-1].live() {
		return p.generations[n-1]
	}
	return nil
}

// onStateRecord replays a committed record of the state topic.
func (c *Checker) onStateRecord(log stream.ID, at record.Offset, raw *record.Record) {
	r := parseStateRecord(raw.Key, raw.Value)
	if !c.tracks(r.group) {
		c.sharedLogs = append(c.sharedLogs, log)
		return
	}
	p := c.partition(r.group, r.partition)
	g := p.current()
	if r.snapshot {
		p.stateLog, p.snapshotAt = log, at
	}
	// The group coordinator repeats an initialization until it has recorded the success. Only a client that
	// ignores its assignment can have fetched by then.
	if g != nil && c.reachIf(!g.assigned && g.isRepeatedInit(r), mark.ExemptShareUnassigned) {
		g.until = c.run.Event()
		g = nil
	}
	if g != nil && (raw.Value == nil || r.snapshot && r.stateEpoch != g.stateEpoch) {
		c.discard(p, g)
		g = nil
	}
	if raw.Value == nil {
		return
	}
	next := &stateVersion{start: r.start, completed: r.completed, until: math.MaxInt64}
	if !r.snapshot {
		if g == nil {
			c.fail("H5", p, "the update at offset %d of the state log has no snapshot before it", at)
			return
		}
		if r.start == -1 {
			next.start = g.start
		}
		next.offsets = slices.Clone(g.offsets[min(max(next.start-g.start, 0), int64(len(g.offsets))):])
	}
	for _, b := range r.batches {
		next.merge(b)
	}
	if g == nil {
		c.checkFirstStart(p, r.start)
		g = &generation{stateEpoch: r.stateEpoch, created: r.created, histories: map[int64]*history{}}
		p.generations = append(p.generations, g)
	} else {
		c.checkChange(p, g, next)
		g.until = c.run.Event()
	}
	g.stateVersion, g.versions = next, append(g.versions, next)
	c.checkCompleted(p, next)
}

func (c *Checker) discard(p *partition, g *generation) {
	if g.until = c.run.Event(); g.start < 0 {
		return
	}
	c.run.Reach(mark.ShareReset)
	if p.resets++; p.resets > c.resets[p.group.ID] {
		c.fail("H4", p, "the state with start offset %d was discarded, although no operator requested that", g.start)
	}
}

func (c *Checker) checkCompleted(p *partition, v *stateVersion) {
	var finished int32
	for _, s := range v.offsets {
		if s.finished() {
			finished++
		}
	}
	if v.start >= 0 && v.completed != finished {
		c.fail("H5", p, "the stored completed count is %d, but %d offsets from the start offset %d are finished",
			v.completed, finished, v.start)
	}
}

// checkChange checks the step from a generation's newest version to the next.
func (c *Checker) checkChange(p *partition, g *generation, next *stateVersion) {
	from, end := g.start, max(g.start+int64(len(g.offsets)), next.start+int64(len(next.offsets)))
	switch {
	case next.start < g.start:
		c.fail("H2", p, "the stored start offset fell from %d to %d", g.start, next.start)
		return
	case end > p.source.end():
		c.fail("H4", p, "the state reaches offset %d, but the committed log ends at %d", end, p.source.end())
		return
	case g.start < 0 && p.group.OffsetReset == "latest":
		from = next.start
	}
	for o := max(from, 0); o < end; o++ {
		was, is := g.at(o), next.at(o)
		switch {
		case o >= next.start && was == is:
		case o >= next.start && was.outranks(is):
			c.fail("H5", p, "offset %d changed from %+v to %+v, but the higher count and state must win", o, was, is)
		case g.isUndeliverable(o) && !next.isUndeliverable(o):
			c.fail("H2", p, "offset %d changed from %+v back to available", o, was)
		case next.finished(o):
			if !was.finished() {
				c.checkFinished(p, g.history(o), o)
			}
		case is.state == archiving:
			c.checkArchiving(p, g.history(o), o)
		case is.state != available || is.count >= p.group.DeliveryLimit:
			c.fail("H3", p, "offset %d is stored as %+v, but the delivery limit is %d", o, is, p.group.DeliveryLimit)
		default:
			h := g.history(o)
			if h.releasedAt == nil {
				h.releasedAt = map[int16]clock.Time{}
			}
			h.releasedAt[is.count] = c.now
		}
	}
}

// failed reports whether a record was rejected or has reached the delivery limit.
func (h *history) failed(g *Group) bool {
	return h.acks.has(ackReject) || h.deliveries >= g.DeliveryLimit
}

// checkFinished verifies that an offset is marked as finished only for a valid reason, such as an acknowledgement, a
// dead letter or the deletion of the record.
func (c *Checker) checkFinished(p *partition, h *history, offset int64) {
	r := &p.source.records[offset]
	c.reachIf(h.deliveries >= p.group.DeliveryLimit && !h.acks.has(ackAccept), mark.ShareExhausted)
	switch {
	case r.control, h.deadLetter:
	case h.archiving:
		c.fail("H6", p, "offset %d was archived before its dead letter was committed", offset)
	case h.acks.has(ackAccept), h.failed(p.group) && !p.group.DeadLetters:
	case c.reachIf(r.aborted && p.group.ReadCommitted, mark.ShareAbortedSkipped):
	case p.source.removed(offset):
	case h.failed(p.group):
		c.fail("H6", p, "offset %d was rejected or exhausted, but was archived without a dead letter", offset)
	default:
		c.fail("H4", p, "offset %d counts as finished after %d deliveries, but no holder accepted or rejected it",
			offset, h.deliveries)
	}
}

// checkPruned verifies that a state log keeps the newest snapshot of every share partition.
func (c *Checker) checkPruned(l *committedLog) {
	c.run.Reach(mark.SharePruned)
	for _, p := range c.partitions {
		if p.current() != nil && p.stateLog == l.ID && p.snapshotAt < l.start {
			c.fail("H5", p, "the state log now starts at offset %d, but the newest committed snapshot is at %d",
				l.start, p.snapshotAt)
		}
	}
}
