package group

import "odradek/core/coordinator"

// These are estimates of the heap that the state of a group takes. TestEstimatesMatchTheHeap compares them with it.
const (
	groupBytes        = 300 // without its ID
	topicOffsetsBytes = 64
	offsetBytes       = 128 // without its metadata

	protocolBytes  = 1536 // what a group needs in order to have members, such as maps and timers
	memberBytes    = 768
	partitionBytes = 128 // an assigned partition
	// taskBytes is for a task or topic of a streams group, and for a partition of a share group, which also has state
	// in a share coordinator.
	taskBytes = 512
)

// grow records that the memory of a group has changed by a number of bytes, which may be negative.
func (s *Shard) grow(g *group, bytes int) {
	if bytes == 0 {
		return
	}
	g.bytes += int64(bytes)
	s.memory.Grow(g.id, int64(bytes))
}

// Memory returns the coordinator's part of the node's budget.
func (s *Shard) Memory() *coordinator.Memory { return s.memory }

// setOffset makes c the committed offset of a partition.
func (s *Shard) setOffset(g *group, o *partitionOffset, c committedOffset) {
	s.grow(g, len(c.metadata)-len(o.offset.metadata))
	o.offset, o.committed = c, true
}

// recountMembership updates the memory of a group, if it exists, after a record other than an offset was replayed.
func (s *Shard) recountMembership(id []byte) {
	if g := s.groups[string(id)]; g != nil {
		bytes := g.estimateMembership()
		s.grow(g, bytes-g.membershipBytes)
		g.membershipBytes = bytes
	}
}

// estimateMembership returns the memory of a group without its offsets. It uses only stored state, so that the next
// coordinator computes the same result.
func (g *group) estimateMembership() (bytes int) {
	if g.metadata.exists {
		bytes += protocolBytes
		for i := range g.metadata.members {
			m := &g.metadata.members[i]
			bytes += memberBytes + 2*(len(m.subscription)+len(m.assignment)) // the live member has copies
		}
	}
	if cg := g.consumer; cg != nil {
		bytes += protocolBytes + len(cg.members)*memberBytes + len(cg.owners)*partitionBytes
	}
	if sg := g.share; sg != nil {
		bytes += protocolBytes + len(sg.members)*memberBytes + (len(sg.initializing)+len(sg.initialized))*taskBytes
	}
	if sg := g.streams; sg != nil {
		bytes += protocolBytes + len(sg.members)*memberBytes + (len(sg.subtopologyByTopic)+len(sg.holders))*taskBytes
	}
	return bytes
}
