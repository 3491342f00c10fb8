package balance

import "slices"

// SpreadRacks plans the moves after which each partition spans as many racks as possible. Each copy adds one rack.
func SpreadRacks(c *Cluster) Plan {
	s := newState(c)
	s.spreadRacks()
	return s.plan()
}

func (s *state) spreadRacks() {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Unsettled || p.Leader < 0 {
			continue
		}
		for s.addRack(int32(i)) {
		}
	}
}

// addRack moves a replica that shares its rack to the least loaded broker of an unused rack. It reports whether it did.
func (s *state) addRack(part int32) bool {
	from, best := s.rackSharer(part), int32(-1)
	if from < 0 {
		return false
	}
	spanned := s.racks(s.current[part], from, from)
	for to := range int32(len(s.nodes)) {
		if s.obstacle(part, from, to) == 0 && s.racks(s.current[part], from, to) > spanned &&
			(best < 0 || s.lessLoaded(&s.Partitions[part], to, best)) {
			best = to
		}
	}
	if best >= 0 {
		s.move(part, from, best)
	}
	return best >= 0
}

// rackSharer returns the most loaded broker that shares its rack with another replica of a partition, or -1. A broker
// without a rack shares none, so that adding racks one broker at a time does not empty the remaining brokers.
func (s *state) rackSharer(part int32) int32 {
	best := int32(-1)
	for _, at := range slices.Backward(s.current[part]) { // among equals, the preferred leader stays
		rack := s.nodes[at].rack
		shares := func(other int32) bool { return other != at && s.nodes[other].rack == rack }
		if rack != "" && slices.ContainsFunc(s.current[part], shares) &&
			(best < 0 || s.lessLoaded(&s.Partitions[part], best, at)) {
			best = at
		}
	}
	return best
}
