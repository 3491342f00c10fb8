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
			return Plan{}, nil, fmt.Errorf("partition %d of topic %q does not exist", m.Partition, m.Topic)
		case seen[part]:
			return Plan{}, nil, fmt.Errorf("%s-%d is listed twice", m.Topic, m.Partition)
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
		warnings = append(warnings, fmt.Sprintf(
			"%d of the partitions will span fewer racks after the reassignment than they do now", fewer))
	}
	for i := range plan.After {
		if in := plan.After[i].In; in > 0 && in > s.nodes[i].room {
			warnings = append(warnings, fmt.Sprintf("broker %d will be over 85%% full", s.nodes[i].id))
		}
	}
	return plan, warnings, nil
}

// assign gives a partition its replicas.
func (s *state) assign(part int32, replicas []int32) error {
	if len(replicas) == 0 {
		return fmt.Errorf("the replica list is empty: specify at least one broker ID")
	}
	var to []int32
	for _, id := range replicas {
		at, known := s.index[id]
		stays := known && slices.Contains(s.was[part], at)
		switch {
		case !known:
			return fmt.Errorf("broker %d does not exist", id)
		case slices.Contains(to, at):
			return fmt.Errorf("broker %d is listed twice", id)
		case !stays && !s.nodes[at].up:
			return fmt.Errorf("broker %d is offline and cannot receive a replica: start it first", id)
		case !stays && !s.nodes[at].open:
			return fmt.Errorf("broker %d is cordoned: run odradek broker undrain %d first", id, id)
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
