package oracle

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Moves checks partition reassignments. It compares the operators' requests with the metadata, and with what Replicas
// knows to be committed.
type Moves struct {
	findings
	replicas *Replicas
	newest   *image.Image
	parts    map[stream.ID]*reassignState
}

// reassignState is the oracle's state of one partition.
type reassignState struct {
	// Every requested target, nil for a cancellation; a request may take effect much later.
	requested [][]record.NodeID
	open      []*Reassignment // the requests that have not succeeded yet
	// For a topic without fsync, the last committed batch when the reassignment started.
	lastBeforeMove Batch
}

// Reassignment is one request for one partition.
type Reassignment struct {
	id     stream.ID
	target []record.NodeID
	seen   bool // the metadata may have shown its result
}

// NewMoves returns the reassignment checker.
func NewMoves(run Run, replicas *Replicas) *Moves {
	replicas.moves = &Moves{findings: findings{run}, replicas: replicas, parts: map[stream.ID]*reassignState{}}
	return replicas.moves
}

func (m *Moves) part(id stream.ID) *reassignState {
	if m.parts[id] == nil {
		m.parts[id] = &reassignState{}
	}
	return m.parts[id]
}

// Asked records that an operator requests a target assignment, or a cancellation if target is nil.
func (m *Moves) Asked(id stream.ID, target []record.NodeID) *Reassignment {
	k, p := m.part(id), partitionIn(m.newest, id)
	r := &Reassignment{id: id, target: target, seen: p == nil || fulfils(p, target)}
	k.requested, k.open = append(k.requested, target), append(k.open, r)
	return r
}

// Granted is called when a request has succeeded. The metadata must have shown its result (M3).
func (m *Moves) Granted(r *Reassignment) {
	k := m.part(r.id)
	if k.open = slices.DeleteFunc(k.open, func(x *Reassignment) bool { return x == r }); !r.seen {
		m.fail("M3", "%s: a reassignment to %v was accepted but is not in the metadata: %+v",
			r.id, r.target, partitionIn(m.newest, r.id))
	}
}

func fulfils(p *image.Partition, target []record.NodeID) bool {
	if target == nil {
		return sameSet(p.Adding, p.Removing) // A withdrawn replica is in both lists until its removal is confirmed.
	}
	return slices.Equal(without(p.Replicas, p.Removing), target)
}

// Published checks each metadata image that is newer than all earlier ones. Call it after Replicas has seen it.
func (m *Moves) Published(img *image.Image) {
	was := m.newest
	m.newest = img
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if old := partitionIn(was, id); old != nil && old != p {
				m.changed(fmt.Sprintf("%s-%d", t.Name, i), id, old, p)
			}
		}
	}
}

func (m *Moves) changed(name string, id stream.ID, was, is *image.Partition) {
	named := slices.Concat(is.Isr, is.Elr, is.LastKnownElr, is.Adding, is.Removing)
	if others := without(named, is.Replicas); len(others) > 0 {
		m.fail("M2", "%s: the ISR, ELR, adding or removing replicas are inconsistent with the replica list: %+v",
			name, is)
	}
	k, oneRecord := m.part(id), is.PartitionEpoch == was.PartitionEpoch+1
	for _, r := range k.open {
		r.seen = r.seen || !oneRecord || fulfils(is, r.target)
	}
	if len(without(was.Replicas, is.Replicas)) > 0 {
		m.checkKept(name, id, is)
	}
	if !oneRecord {
		k.lastBeforeMove = Batch{}
		return
	}
	m.checkStep(name, id, was, is)
	if p := m.replicas.part(id); len(was.Adding) == 0 && len(is.Adding) > 0 && p != nil &&
		len(p.unsyncedCommitted) > 0 {
		k.lastBeforeMove = p.unsyncedCommitted[len(p.unsyncedCommitted)-1].Batch
	}
}

// checkStep checks one metadata record. The original replicas must not change during a reassignment. A cancellation
// must end on them, and any other reassignment on exactly a requested target (oracle M3).
func (m *Moves) checkStep(name string, id stream.ID, was, is *image.Partition) {
	k := m.part(id)
	former, target := without(was.Replicas, was.Adding), without(was.Replicas, was.Removing)
	wasMoving, isMoving := len(was.Adding)+len(was.Removing) > 0, len(is.Adding)+len(is.Removing) > 0
	asked := func(target []record.NodeID) bool {
		return slices.ContainsFunc(k.requested, func(t []record.NodeID) bool { return slices.Equal(t, target) })
	}
	now := without(is.Replicas, is.Removing)
	onOriginal := sameSet(now, former)
	switch {
	case isMoving && !sameSet(without(is.Replicas, is.Adding), former):
		m.fail("M3", "%s: a reassignment in progress must keep the original replicas %v, but the partition state "+
			"is %+v", name, former, is)
	case wasMoving && onOriginal && asked(nil):
		m.reach(mark.MoveCancelled)
	case !slices.Equal(now, target) && !asked(now):
		m.fail("M3",
			"%s: the target replicas of the reassignment changed to %v, although no client requested that change; "+
				"the partition state is now %+v and was %+v",
			name, now, is, was)
	case isMoving && wasMoving && !slices.Equal(now, target):
		m.reach(mark.MoveRetargeted)
	case !isMoving && !onOriginal:
		m.checkEnd(name, id, former, is)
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
	old := m.part(id).lastBeforeMove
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
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskDelete && op.All && m.replicas.mayLead(op.Stream, s.Node) {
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

// partitionIn returns a partition's state in a metadata image, or nil.
func partitionIn(img *image.Image, id stream.ID) *image.Partition {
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
