package sharecheck

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/mark"
)

// leaderState is the state of a share partition on one leader, for one leader epoch and one generation.
type leaderState struct {
	partition  *partition
	generation *generation
	node       record.NodeID
	epoch      int32
	loaded     stateVersion
	start      int64           // the last start offset that the share coordinator has confirmed to this leader
	reloaded   bool            // the leader may have discarded its locks
	locks      map[int64]*lock // the latest lock of each offset
	units      map[int64]unit
}

// superseded reports whether a later leader has requested the partition's state. Acquisitions are not stored, so this
// leader learns of its successor only from its next write or from the metadata.
func (l *leaderState) superseded() bool { return l.epoch < l.partition.newestEpoch }

// lock is the acquisition lock of one delivery of an offset.
type lock struct {
	member     string
	count      int16
	deadline   clock.Time
	latest     clock.Time // the deadline if all renewals have succeeded
	storedAt   clock.Time // when the share coordinator confirmed the write that ends the lock, or 0
	ackedAt    int64      // the event of the holder's first acknowledgement other than a renewal, or 0
	orphanedAt int64      // the event in which the holder's session ended, or 0
	written    bool       // the leader has sent a write that ends the lock
}

func (c *Checker) onFetched(proc *process, wall record.UnixMillis, req *Request, resp *kmsg.ShareFetchResponse) {
	var total int64
	var acquired []acquisition
	for _, t := range resp.Topics {
		for _, r := range t.Partitions {
			c.onAcknowledged(proc, req, stream.ID{Topic: t.TopicID, Partition: r.Partition}, r.AcknowledgeErrorCode)
			if len(r.AcquiredRecords) == 0 {
				continue
			}
			p := c.partition(req.group, r.Partition)
			for _, a := range r.AcquiredRecords {
				l := proc.leaders[p]
				if l == nil || l.generation.start < 0 {
					c.fail("H4", p, "node %d delivered offset %d before a start offset was stored", proc.node,
						a.FirstOffset)
					return
				}
				if a.LastOffset >= p.source.end() {
					c.fail("H7", p, "node %d delivered offset %d, which is not committed", l.node, a.LastOffset)
					return
				}
				for o := a.FirstOffset; o <= a.LastOffset; o, total = o+1, total+1 {
					c.checkDelivery(l, o, req.member, a.DeliveryCount)
					c.checkEligible(l, o, a.DeliveryCount, wall)
					l.locks[o] = &lock{member: req.member, count: a.DeliveryCount, deadline: c.now + p.group.Lock,
						latest: c.now + p.group.Lock}
					h := l.generation.history(o)
					h.deliveries = max(h.deliveries, a.DeliveryCount)
				}
			}
			acquired = append(acquired, acquisition{proc.leaders[p], r.AcquiredRecords})
			if req.strictLimit > 0 && total > req.strictLimit {
				c.fail("share-limits", p, "a fetch with a strict limit of %d acquired %d records", req.strictLimit,
					total)
			}
		}
	}
	for _, a := range acquired {
		c.checkAcquisition(a, req, total)
	}
}

func (l *leaderState) released(offset int64, count int16) bool {
	_, ok := l.generation.history(offset).releasedAt[count]
	return ok
}

// checkDelivery verifies that a delivered record is not locked by another delivery (oracle H1), is not finished (H2),
// and has the correct delivery count (H3).
func (c *Checker) checkDelivery(l *leaderState, offset int64, member string, count int16) {
	p, previous, held := l.partition, l.loaded.at(offset).count, l.locks[offset]
	if held != nil {
		previous = held.count
	}
	c.reachIf(!l.generation.live(), mark.ExemptShareReset)
	switch {
	case held != nil && !l.released(offset, held.count):
		c.fail("H1", p, "node %d delivered offset %d to %s, but no release by its holder %s is committed",
			l.node, offset, member, held.member)
	case l.loaded.isUndeliverable(offset), l.generation.isUndeliverable(offset) &&
		!c.reachIf(l.superseded(), mark.ExemptShareDeposedLeader):
		c.fail("H2", p, "node %d delivered the finished offset %d to %s (start offset %d, stored as %+v)",
			l.node, offset, member, l.generation.start, l.generation.at(offset))
	case count != previous+1 || count > p.group.DeliveryLimit:
		c.fail("H3", p, "node %d delivered offset %d with count %d after count %d; the limit is %d",
			l.node, offset, count, previous, p.group.DeliveryLimit)
	case count <= l.generation.at(offset).count && !c.reachIf(l.superseded(), mark.ExemptShareDeposedLeader):
		c.fail("H3", p, "node %d delivered offset %d with count %d, but count %d is already committed",
			l.node, offset, count, l.generation.at(offset).count)
	}
}

// checkEligible checks the isolation level, the window, the back-off and the delay.
func (c *Checker) checkEligible(l *leaderState, offset int64, count int16, wall record.UnixMillis) {
	p, g, r := l.partition, l.partition.group, &l.partition.source.records[offset]
	if g.ReadCommitted && (r.aborted || p.source.unstable(c.processes[l.node], offset)) {
		c.fail("H7", p, "node %d delivered offset %d, which is aborted (%t) or not below the last stable offset",
			l.node, offset, r.aborted)
	}
	used := r.batchStart - l.generation.start
	if g.WindowUnfinished || g.Backoff > 0 {
		used -= int64(l.generation.completed)
	}
	if c.reachIf(used+offset-r.batchStart+1 >= g.Window, mark.ShareWindowFull) && used >= g.Window {
		c.fail("share-limits", p, "node %d delivered offset %d, although %d earlier records fill the window of %d",
			l.node, offset, used, g.Window)
	}
	if c.reachIf(count > 1 && g.Backoff > 0, mark.ShareBackedOff) {
		waited, want := c.now-l.generation.history(offset).releasedAt[count-1], min(g.Backoff<<(count-2), g.BackoffMax)
		if waited < want {
			c.fail("share-limits", p, "delivery %d of offset %d came after %v, but the back-off is %v", count, offset,
				waited, want)
		}
	}
	if age := clock.Time(wall-r.batchTime) * clock.Millisecond; g.Delay > 0 && !r.control && age < g.Delay {
		c.fail("share-limits", p, "offset %d was delivered at the age of %v, but the delay is %v", offset, age,
			g.Delay)
	}
}

// checkWrite checks a write of share state. No lock may end before it expires unless its holder acknowledged it or lost
// its session. When a session ends, all of its records must be released.
func (c *Checker) checkWrite(l *leaderState, batches []kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch) {
	var builtAfter int64 // the write was built in or after this event
	for _, b := range batches {
		for o := b.FirstOffset; o <= b.LastOffset; o++ {
			held := l.locks[o]
			if held == nil || held.count != b.DeliveryCount {
				continue
			}
			switch held.written = true; {
			case c.now >= held.deadline:
				c.reachIf(held.ackedAt == 0 && held.orphanedAt == 0, mark.ShareLockExpired)
			case held.ackedAt != 0:
				builtAfter = max(builtAfter, held.ackedAt)
			case held.orphanedAt != 0:
				builtAfter = max(builtAfter, held.orphanedAt)
			default:
				c.fail("H1", l.partition, "node %d took offset %d from %s %v before its lock expires", l.node, o,
					held.member,
					held.deadline-c.now)
			}
		}
	}
	for o := l.generation.start; o < l.partition.source.end(); o++ {
		if held := l.locks[o]; held != nil && !held.written && held.orphanedAt != 0 && held.orphanedAt <= builtAfter {
			c.fail("H8", l.partition, "node %d keeps offset %d locked, although the session of %s has ended", l.node, o,
				held.member)
		}
	}
}

// CheckRecord compares a record that a client has delivered with the log.
func (c *Checker) CheckRecord(group string, index int32, offset int64, value []byte) {
	if p := c.partition(group, index); p.source.records[offset].value != string(value) {
		c.fail("H7", p, "a worker received %q for offset %d, but the log has %q", value, offset,
			p.source.records[offset].value)
	}
}
