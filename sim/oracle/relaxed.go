package oracle

import (
	"math/bits"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// A relaxed topic of several replicas may lose what a power loss takes of all who had it. The
// promise is a budget: while fewer replicas than min.insync.replicas may have lost a committed
// batch, nobody leads without it. Who did not stop in order may have, as far as a controller can
// tell; so may who is written down as damaged, for a controller knows replicas and no ranges.
// That takes eligible leader replicas (KIP-966): else the last member of an ISR leads whatever it
// has lost.

// relaxedBatch is a committed batch of a relaxed topic.
type relaxedBatch struct {
	Batch
	in   record.Epoch // whose leader made it so
	lost uint64       // nodes that had it and did not stop in order since, or are damaged; a bit each
}

// checkRelaxed follows what leaders say to be committed, and judges who begins to lead.
func (r *Replicas) checkRelaxed(n *replicaNode, l *replica, s *Step, now *LogState, began bool) {
	p := l.part
	epoch, isr := leaderEpoch(s.image(), l.id)
	if began && !r.damage.LeadsDamaged(n.ID, l.id) {
		r.checkLosses(n, l, now, epoch)
	}
	if !now.Leading {
		return
	}
	for l.checked < len(l.batches) && l.batches[l.checked].Next <= l.hw {
		b := l.batches[l.checked]
		l.checked++
		if k := len(p.relaxed); k > 0 && b.Base < p.relaxed[k-1].Next {
			continue
		}
		c := relaxedBatch{Batch: b, in: epoch}
		for _, m := range r.nodes {
			if slices.Contains(isr, m.ID) && (!slices.Contains(m.log(l.id).batches, b) || r.writtenOff(m, l.id) ||
				m.spokeBeforeItsEnd(s.image())) {
				c.lost |= m.bit() // it had said to have it
			}
		}
		p.relaxed = append(p.relaxed, c)
		if b.Epoch == epoch && r.isDurable(s, l.id) { // what was written before may have been committed before
			r.checkMembers(s.image(), l.id, p, b, isr)
		}
	}
}

// spokeBeforeItsEnd reports whether a leader knows a broker by a process that has not stopped in
// order. What it commits on that one's word, the next process may not have.
func (n *replicaNode) spokeBeforeItsEnd(img *image.Image) bool {
	b, known := img.Broker(n.ID)
	return known && b.Epoch <= n.ended
}

func (n *replicaNode) bit() uint64 { return 1 << (n.ID - 1) }

// isDurable reports whether a leader knows that the topic has become durable, and is so still. What
// it says to be committed from then on is held to that.
func (r *Replicas) isDurable(s *Step, id stream.ID) bool {
	img := s.image()
	t, ok := img.TopicByID(id.Topic)
	now, there := r.newest.TopicByID(id.Topic)
	return ok && there && flushMessages(img, t.Name) == "1" && flushMessages(r.newest, t.Name) == "1" &&
		t.Partitions[id.Partition].LeaderEpoch == now.Partitions[id.Partition].LeaderEpoch
}

// checkLosses: who begins to lead has what was committed before and not lost by as many as may not
// (R1). What was, is forgotten.
func (r *Replicas) checkLosses(n *replicaNode, l *replica, now *LogState, epoch record.Epoch) {
	p := l.part
	budget := min(max(p.topic.MinInsync, 1), max(p.topic.Replicas, 1)) - 1
	left := p.relaxed[:0]
	for _, c := range p.relaxed {
		if slices.Contains(l.batches, c.Batch) || c.Next <= now.LogStart {
			left = append(left, c)
			continue
		}
		if losers := bits.OnesCount64(c.lost); losers <= budget && c.in < epoch && r.rules.Eligible &&
			!r.exempt(bits.OnesCount64(c.lost|r.removedWith(l.id, c.Batch)) > budget, mark.ExemptRemovedReplica) {
			r.broken("R1", "%s: %s became leader in epoch %d without the committed batch at offset %d (epoch %d); "+
				"the batch should have survived, because at most %d replicas lost unsynced data and "+
				"min.insync.replicas is %d", p.name, n.Name, epoch, c.Base,
				c.Epoch, losers, p.topic.MinInsync)
			return
		}
		r.reach(mark.RelaxedOverrun)
		p.overrun = true
	}
	p.relaxed = left
}

// removedWith returns the nodes whose replica had a batch when a reassignment removed it, a bit for each.
func (r *Replicas) removedWith(id stream.ID, b Batch) (nodes uint64) {
	t, ok := r.newest.TopicByID(id.Topic)
	for _, n := range r.nodes {
		removed := ok && !slices.Contains(t.Partitions[id.Partition].Replicas, n.ID) && n.had[hadBatch{id, b}]
		if removed || slices.Contains(n.dropped[id], b) {
			nodes |= n.bit()
		}
	}
	return nodes
}

// Overrun reports whether somebody has led a relaxed partition without committed batches, since too
// many had lost them.
func (r *Replicas) Overrun(id stream.ID) bool { return r.parts[id] != nil && r.parts[id].overrun }

// EndedUnclean is told that a process did not stop in order: the next one may not have what it had.
func (r *Replicas) EndedUnclean(id record.NodeID) {
	n := r.node(id)
	if r.newest != nil {
		if b, known := r.newest.Broker(id); known {
			n.ended = b.Epoch
		}
	}
	for _, l := range n.logs {
		r.mayHaveLost(n, l)
	}
}

// mayHaveLost counts a replica against the budget of each batch that it has.
func (r *Replicas) mayHaveLost(n *replicaNode, l *replica) {
	p := r.part(l.id)
	if p == nil {
		return
	}
	for i := range p.relaxed {
		if c := &p.relaxed[i]; slices.Contains(l.batches, c.Batch) {
			c.lost |= n.bit()
		}
	}
}

// writtenOff reports whether a disk has damaged a replica, and the newest metadata say so.
func (r *Replicas) writtenOff(n *replicaNode, id stream.ID) bool {
	t, ok := r.newest.TopicByID(id.Topic)
	return ok && int(id.Partition) < len(t.Partitions) && t.Partitions[id.Partition].DirectoryOf(n.ID) == image.DirLost &&
		r.damage.IsDamaged(n.ID, t.Name, id.Partition)
}

// PowerLost takes from a node's replicas of relaxed topics what a power loss has taken.
func (r *Replicas) PowerLost(id record.NodeID) {
	r.EndedUnclean(id)
	n := r.node(id)
	for _, l := range n.logs {
		p := r.part(l.id)
		if p == nil || p.topic.Durable {
			continue
		}
		kept, had := n.durableBatches(p), len(l.batches)
		l.batches = slices.DeleteFunc(l.batches, func(b Batch) bool { return !slices.Contains(kept, b) })
		if l.checked = min(l.checked, len(l.batches)); len(l.batches) < had && len(p.relaxed) > 0 {
			r.reach(mark.RelaxedGone)
		}
	}
}

// durableBatches are the batches of a partition that recovery will find after a power loss.
func (n *replicaNode) durableBatches(p *partition) (list []Batch) {
	folder := n.Disk.FolderOf(p.name)
	names, _ := n.Disk.DurableNames(folder)
	for _, file := range LogFiles(folder, names) {
		for it := record.Batches(n.Disk.DurableLog(file)); it.Next(); {
			b := BatchOf(&it.Batch)
			if k := len(list); it.Batch.CheckCRC() != nil || k > 0 && list[k-1].Next != b.Base {
				return list
			}
			list = append(list, b)
		}
	}
	return list
}
