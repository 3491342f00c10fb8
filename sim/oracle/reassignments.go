package oracle

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Moves checks partition reassignments. It compares the metadata with what Replicas knows to be committed.
type Moves struct {
	findings
	replicas *Replicas
	newest   *image.Image
	// For a partition without fsync, the last committed batch when its reassignment started.
	lastBeforeMove map[stream.ID]Batch
	// The states in which an unclean election has chosen a replica that a reassignment was still adding.
	electedEmpty map[stream.ID][]*image.Partition
}

// NewMoves returns the reassignment checker.
func NewMoves(run Run, replicas *Replicas) *Moves {
	return &Moves{findings: findings{run}, replicas: replicas, lastBeforeMove: map[stream.ID]Batch{},
		electedEmpty: map[stream.ID][]*image.Partition{}}
}

// Published checks each metadata image that is newer than all earlier ones. Call it after Replicas has seen it.
func (m *Moves) Published(img *image.Image) {
	was := m.newest
	m.newest = img
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if old := PartitionIn(was, id); old != nil && old != p {
				m.changed(fmt.Sprintf("%s-%d", t.Name, i), id, old, p)
			}
		}
	}
}

func (m *Moves) changed(name string, id stream.ID, was, is *image.Partition) {
	if len(without(was.Replicas, is.Replicas)) > 0 {
		m.checkKept(name, id, is)
	}
	if len(is.Isr) == 1 && slices.Contains(without(was.Adding, slices.Concat(was.Isr, was.Elr)), is.Leader) {
		m.electedEmpty[id] = append(m.electedEmpty[id], is)
	}
	if is.PartitionEpoch != was.PartitionEpoch+1 {
		delete(m.lastBeforeMove, id)
		return
	}
	m.checkStep(name, id, was, is)
	if p := m.replicas.part(id); len(was.Adding) == 0 && len(is.Adding) > 0 && p != nil &&
		len(p.unsyncedCommitted) > 0 {
		m.lastBeforeMove[id] = p.unsyncedCommitted[len(p.unsyncedCommitted)-1].Batch
	}
}

// checkStep checks one metadata record.
func (m *Moves) checkStep(name string, id stream.ID, was, is *image.Partition) {
	switch onOriginal := sameSet(is.Target(), was.Former()); {
	case was.Moving() && onOriginal:
		m.reach(mark.MoveCancelled)
	case was.Moving() && is.Moving() && !slices.Equal(is.Target(), was.Target()):
		m.reach(mark.MoveRetargeted)
	case !is.Moving() && !onOriginal:
		m.checkEnd(name, id, was.Former(), is)
	}
}

// checkEnd verifies that the target replicas of a completed reassignment no longer need the old ones (oracle M1).
func (m *Moves) checkEnd(name string, id stream.ID, former []record.NodeID, is *image.Partition) {
	m.reach(mark.MoveEnded)
	added := without(is.Replicas, former)
	p, minISR := m.replicas.part(id), 1
	if p != nil {
		minISR = max(min(p.topic.MinInsync, len(is.Replicas)), 1)
	}
	if len(is.Replicas) < len(former) {
		minISR = len(is.Replicas)
	}
	if len(is.Isr) < minISR || len(without(added, is.Isr)) > 0 {
		m.fail("M1", "%s: the reassignment from %v to %v completed with too few in-sync replicas: the ISR is %v",
			name, former, is.Replicas, is.Isr)
	}
	old := m.lastBeforeMove[id]
	for _, nodeID := range added {
		if n := m.replicas.node(nodeID); p != nil && slices.Contains(n.log(id).batches, old) && !p.lostCommitted &&
			!m.replicas.isDurableOrExempt(n, id, p, old) {
			m.fail("M1", "%s: the reassignment completed, but the disk of %s is missing the batch at offset %d, "+
				"which was committed before the reassignment began", name, n.Name, old.Base)
		}
	}
}

// checkKept verifies, after replicas were removed, that some replica can become leader and that each such replica has
// every committed record (oracle M1).
func (m *Moves) checkKept(name string, id stream.ID, is *image.Partition) {
	if len(is.Isr)+len(is.Elr)+len(is.LastKnownElr) == 0 {
		m.fail("M1", "%s: a reassignment removed replicas and left none that is in the ISR or is an eligible "+
			"leader replica (ELR); partition state: %+v", name, is)
	}
	p := m.replicas.part(id)
	if p == nil || !p.topic.Durable {
		return
	}
	for _, nodeID := range slices.Concat(is.Isr, is.Elr) {
		for _, b := range p.committed {
			if n := m.replicas.node(nodeID); !m.replicas.isDurableOrExempt(n, id, p, b) &&
				!m.exempt(n.lostToRestore(m.newest, id, b), mark.ExemptRestoredReplica) {
				m.fail("M1", "%s: after a reassignment removed replicas, %s is eligible to become leader but is "+
					"missing the committed batch at offset %d", name, n.Name, b.Base)
				return
			}
		}
	}
}

// Observe verifies that no node deletes a replica that may become leader (oracle M1), and that a node that knows it is
// not a replica acknowledges nothing (M5).
func (m *Moves) Observe(s *Step) {
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskDelete && op.All &&
			m.replicas.mayLead(op.Stream, s.Node) && !m.deletesFormerReplica(s, op.Stream) {
			m.fail("M1", "%s: node %d deleted its replica, although the replica was still eligible to become leader",
				op.Stream, s.Node)
		}
	}
	for i := range s.Effects.Replies {
		// In a response with several partitions, one result may have been decided much earlier.
		if r := s.Effects.Replies[i].Produce; r != nil && len(r.Partitions) == 1 {
			p := &r.Partitions[0]
			if t, ok := s.Image.Topic(p.Topic); ok && p.Err == errcode.None && int(p.Partition) < len(t.Partitions) &&
				!slices.Contains(t.Partitions[p.Partition].Replicas, s.Node) && s.Effects.Publish == nil {
				m.fail("M5", "%s-%d: node %d acknowledged a write at offset %d, although the node is not among the "+
					"partition's replicas %v",
					p.Topic, p.Partition, s.Node, p.BaseOffset, t.Partitions[p.Partition].Replicas)
			}
		}
	}
}

// deletesFormerReplica reports whether a node follows the removal of its replica, and has yet to learn that an unclean
// election has chosen its next one.
func (m *Moves) deletesFormerReplica(s *Step, id stream.ID) bool {
	known := PartitionIn(cmp.Or(s.Effects.Publish, s.Image), id)
	return known != nil && slices.ContainsFunc(m.electedEmpty[id], func(p *image.Partition) bool {
		return p.Leader == s.Node && known.PartitionEpoch < p.PartitionEpoch && !slices.Contains(known.Replicas, s.Node)
	})
}

// Leftovers describes the directories that nodes keep for partitions that are not assigned to them, or returns ""
// (oracle M5).
func (m *Moves) Leftovers() (text string) {
	if m.newest == nil {
		return ""
	}
	for t := range m.newest.Topics() {
		for i, p := range t.Partitions {
			name := fmt.Sprintf("%s-%d", t.Name, i)
			for _, n := range m.replicas.nodes {
				if !slices.Contains(p.Replicas, n.ID) && n.Disk.hasPartitionDir(name, t.ID) {
					text += fmt.Sprintf("%s should have deleted its directory for partition %s, because the node is "+
						"no longer among the replicas %v; ",
						n.Name, name, p.Replicas)
				}
			}
		}
	}
	return text
}

// PartitionIn returns a partition's state in a metadata image, or nil.
func PartitionIn(img *image.Image, id stream.ID) *image.Partition {
	if img == nil {
		return nil
	}
	if t, ok := img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
		return t.Partitions[id.Partition]
	}
	return nil
}

// without returns a copy of list without the given nodes.
func without(list, these []record.NodeID) []record.NodeID {
	return slices.DeleteFunc(slices.Clone(list), func(id record.NodeID) bool { return slices.Contains(these, id) })
}

func sameSet(a, b []record.NodeID) bool { return len(a) == len(b) && len(without(a, b)) == 0 }
