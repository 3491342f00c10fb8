package balance

import (
	"fmt"
	"slices"
)

// Given is the plan of moves that somebody else has chosen: of each only Topic, Partition and To
// are read. What is so already is left out. The error is of the first that could never end, or is
// no move at all; warnings are of what no plan of this package would do.
func Given(c *Cluster, wanted []Move) (plan Plan, warnings []string, err error) {
	s := newState(c)
	type name struct {
		topic     string
		partition int32
	}
	parts := make(map[name]int32, len(c.Partitions))
	for i := range c.Partitions {
		parts[name{c.Partitions[i].Topic, c.Partitions[i].Partition}] = int32(i)
	}
	seen, fewer := make([]bool, len(c.Partitions)), 0
	for i := range wanted {
		m := &wanted[i]
		part, known := parts[name{m.Topic, m.Partition}]
		switch {
		case !known:
			return Plan{}, nil, fmt.Errorf("there is no partition %d of a topic %q", m.Partition, m.Topic)
		case seen[part]:
			return Plan{}, nil, fmt.Errorf("%s-%d is named twice", m.Topic, m.Partition)
		}
		seen[part] = true
		if err := s.assign(part, m.To); err != nil {
			return Plan{}, nil, fmt.Errorf("%s-%d: %w", m.Topic, m.Partition, err)
		}
		if s.racks(s.is[part], -1, -1) < s.racks(s.was[part], -1, -1) {
			fewer++
		}
	}
	plan = s.plan()
	if fewer > 0 {
		warnings = append(warnings, fmt.Sprintf("%d of the partitions will lie in fewer racks than now", fewer))
	}
	for i := range plan.After {
		if in := plan.After[i].In; in > 0 && in > s.nodes[i].room {
			warnings = append(warnings, fmt.Sprintf("broker %d will be over 85 %% full", s.nodes[i].id))
		}
	}
	return plan, warnings, nil
}

// assign gives a partition its replicas.
func (s *state) assign(part int32, replicas []int32) error {
	if len(replicas) == 0 {
		return fmt.Errorf("it has no replicas: want the ids of one broker or more")
	}
	var to []int32
	for _, id := range replicas {
		at, known := s.index[id]
		stays := known && slices.Contains(s.was[part], at)
		switch {
		case !known:
			return fmt.Errorf("there is no broker %d", id)
		case slices.Contains(to, at):
			return fmt.Errorf("broker %d is named twice", id)
		case !stays && !s.nodes[at].up:
			return fmt.Errorf("broker %d is away, and would copy nothing: start it first", id)
		case !stays && !s.nodes[at].open:
			return fmt.Errorf("broker %d takes no replicas: odradek broker undrain %d lets it", id, id)
		}
		to = append(to, at)
	}
	p := &s.Partitions[part]
	for place, at := range s.is[part] {
		s.nodes[at].count(p, place == 0, -1)
	}
	for place, at := range to {
		s.nodes[at].count(p, place == 0, 1)
	}
	s.is[part] = to
	return nil
}
