package balance

import (
	"cmp"
	"slices"
)

// Drain plans that brokers have no replicas, whether they are up or not. Nothing else moves.
func Drain(c *Cluster, brokers ...int32) Plan {
	s := newState(c)
	leaves := make([]bool, len(s.nodes))
	for _, id := range brokers {
		if at, ok := s.index[id]; ok {
			leaves[at], s.nodes[at].open, s.nodes[at].takes, s.nodes[at].held = true, false, false, nil
		}
	}
	var list []held
	for part := range s.is {
		if slices.ContainsFunc(s.is[part], func(at int32) bool { return leaves[at] }) {
			list = append(list, s.heldOf(int32(part)))
		}
	}
	slices.SortFunc(list, held.compare)
	for _, h := range slices.Backward(list) { // the small ones fill the gaps that the large ones leave
		for _, from := range s.was[h.part] {
			if leaves[from] {
				s.evict(h.part, from)
			}
		}
	}
	slices.SortStableFunc(s.stuck, func(a, b Stuck) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	s.leadMoved()
	return s.plan()
}

// evict moves a replica to the emptiest broker that can take it, or notes why none can.
func (s *state) evict(part, from int32) {
	p := &s.Partitions[part]
	why := NoLeader
	if p.Leader >= 0 {
		var to int32
		if to, why = s.emptiest(part, from, false); why != 0 && s.FewerRacks {
			to, why = s.emptiest(part, from, true)
		}
		if why == 0 {
			s.move(part, from, to)
			return
		}
	}
	s.stuck = append(s.stuck, Stuck{p.Topic, p.Partition, s.nodes[from].id, why})
}

// emptiest is the best place for a replica, or why there is none.
func (s *state) emptiest(part, from int32, anyRack bool) (best int32, why Cause) {
	best, why = -1, NoBroker
	for i := range s.nodes {
		to := int32(i)
		cause := s.hinders(part, from, to)
		if cause == NoRack && anyRack {
			if cause = NoRoom; s.fits(part, to) {
				cause = 0
			}
		}
		if why = max(why, cause); cause == 0 && (best < 0 || s.emptier(&s.Partitions[part], to, best)) {
			best = to
		}
	}
	if best >= 0 {
		why = 0
	}
	return best, why
}

// emptier compares two brokers by the weightiest measure in which a partition counts: empty ones
// would else all go to the broker with the fewest bytes.
func (s *state) emptier(p *Partition, a, b int32) bool {
	first := inReplicas
	if p.Bytes >= leastBytes {
		first = inBytes
	} else if p.Rate >= leastRate {
		first = inRate
	}
	x, y := &s.nodes[a].load, &s.nodes[b].load
	return cmp.Or(cmp.Compare(x[first], y[first]), slices.Compare(x[:], y[:])) < 0
}

// leadMoved evens leaders out as far as the partitions allow that move anyway.
func (s *state) leadMoved() {
	for i := range s.nodes {
		s.nodes[i].held = nil
	}
	for part := range s.is {
		if s.Partitions[part].Unsettled || slices.Equal(s.is[part], s.was[part]) {
			continue
		}
		for _, at := range s.is[part] {
			s.nodes[at].held = append(s.nodes[at].held, s.heldOf(int32(part)))
		}
	}
	s.level(inLeaders, s.shiftLeader)
}

// relieve takes replicas from brokers whose disks are too full, until they are not: the smallest
// that is enough, else the largest.
func (s *state) relieve() {
	for i := range s.nodes {
		n := &s.nodes[i]
		if !n.up || n.over <= 0 {
			continue
		}
		n.takes = false
		list := slices.Clone(n.held[above(n.held, leastBytes-1):])
		for over := n.over; over > 0 && len(list) > 0; {
			at := min(above(list, over-1), len(list)-1)
			if to, why := s.emptiest(list[at].part, int32(i), false); why == 0 {
				s.move(list[at].part, int32(i), to)
				over -= list[at].bytes
			}
			list = slices.Delete(list, at, at+1)
		}
	}
}
