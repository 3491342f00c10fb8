package balance

import (
	"cmp"
	"slices"
)

// Drain plans to move all replicas off the given brokers, whether they are online or not. It moves no other replica.
func Drain(c *Cluster, brokers ...int32) Plan {
	s := newState(c)
	leaves := make([]bool, len(s.nodes))
	for _, id := range brokers {
		if at, ok := s.index[id]; ok {
			leaves[at], s.nodes[at].available, s.nodes[at].receives, s.nodes[at].movable = true, false, false, nil
		}
	}
	var list []candidate
	for part := range s.current {
		if slices.ContainsFunc(s.current[part], func(at int32) bool { return leaves[at] }) {
			list = append(list, s.candidateOf(int32(part)))
		}
	}
	slices.SortFunc(list, candidate.compare)
	for _, h := range slices.Backward(list) { // largest first, so that small replicas fill the gaps
		for _, from := range s.initial[h.part] {
			if leaves[from] {
				s.evict(h.part, from)
			}
		}
	}
	slices.SortStableFunc(s.stuck, func(a, b Stuck) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	s.balanceMovedLeaders()
	return s.plan()
}

// evict moves a replica to the least loaded eligible broker, or records why there is none.
func (s *state) evict(part, from int32) {
	p := &s.Partitions[part]
	why := NoLeader
	if p.Leader >= 0 {
		var to int32
		if to, why = s.leastLoaded(part, from, false); why != 0 && s.FewerRacks {
			to, why = s.leastLoaded(part, from, true)
		}
		if why == 0 {
			s.move(part, from, to)
			return
		}
	}
	s.stuck = append(s.stuck, Stuck{p.Topic, p.Partition, s.nodes[from].id, why})
}

// leastLoaded returns the best broker for a replica, or the reason why no broker is eligible.
func (s *state) leastLoaded(part, from int32, anyRack bool) (best int32, why Cause) {
	best, why = -1, NoBroker
	for i := range s.nodes {
		to := int32(i)
		cause := s.obstacle(part, from, to)
		if cause == NoRack && anyRack {
			if cause = NoRoom; s.fits(part, to) {
				cause = 0
			}
		}
		if why = max(why, cause); cause == 0 && (best < 0 || s.betterTarget(part, from, to, best)) {
			best = to
		}
	}
	if best >= 0 {
		why = 0
	}
	return best, why
}

// betterTarget compares two brokers that could take a replica. The rack of an unregistered broker is unknown, so its
// replica goes where the partition spans the most racks.
func (s *state) betterTarget(part, from, a, b int32) bool {
	if s.nodes[from].rack == "" && s.nodes[a].rack != s.nodes[b].rack {
		if gain := s.racks(s.current[part], from, a) - s.racks(s.current[part], from, b); gain != 0 {
			return gain > 0
		}
	}
	return s.lessLoaded(&s.Partitions[part], a, b)
}

// lessLoaded compares two brokers by the most important measure to which the partition contributes. Otherwise, all
// empty partitions would go to the broker with the fewest bytes.
func (s *state) lessLoaded(p *Partition, a, b int32) bool {
	first := inReplicas
	if p.Bytes >= minBytes {
		first = inBytes
	} else if p.Rate >= minRate {
		first = inRate
	}
	x, y := &s.nodes[a].load, &s.nodes[b].load
	return cmp.Or(cmp.Compare(x[first], y[first]), slices.Compare(x[:], y[:])) < 0
}

// balanceMovedLeaders balances leaders, using only partitions that the plan moves anyway.
func (s *state) balanceMovedLeaders() {
	for i := range s.nodes {
		s.nodes[i].movable = nil
	}
	for part := range s.current {
		if s.Partitions[part].Unsettled || slices.Equal(s.current[part], s.initial[part]) {
			continue
		}
		for _, at := range s.current[part] {
			s.nodes[at].movable = append(s.nodes[at].movable, s.candidateOf(int32(part)))
		}
	}
	s.balanceMeasure(inLeaders, s.shiftLeader)
}

// Relieve plans to move replicas off the given brokers until their disks are at most 85% full.
func Relieve(c *Cluster, brokers ...int32) Plan {
	s := newState(c)
	for i := range s.nodes {
		if !slices.Contains(brokers, s.nodes[i].id) {
			s.nodes[i].excessBytes = 0
		}
	}
	s.relieveFullDisks()
	return s.plan()
}

// relieveFullDisks moves replicas off brokers whose disks are over the limit. It picks the smallest replica that frees
// enough space, or else the largest.
func (s *state) relieveFullDisks() {
	for i := range s.nodes {
		n := &s.nodes[i]
		if !n.up || n.excessBytes <= 0 {
			continue
		}
		n.receives = false
		list := slices.Clone(n.movable[firstLarger(n.movable, minBytes-1):])
		for over := n.excessBytes; over > 0 && len(list) > 0; {
			at := min(firstLarger(list, over-1), len(list)-1)
			if to, why := s.leastLoaded(list[at].part, int32(i), false); why == 0 {
				s.move(list[at].part, int32(i), to)
				over -= list[at].bytes
			}
			list = slices.Delete(list, at, at+1)
		}
	}
}
