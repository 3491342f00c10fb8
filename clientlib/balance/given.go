package balance

import (
	"fmt"
	"slices"
)

// Given builds a plan from moves that the user has chosen. It reads only Topic, Partition and To of each move, and
// omits moves that change nothing. It returns an error for the first move that is invalid or could never complete, and
// warnings for moves that break the guarantees of this package.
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
		if s.racks(s.current[part], -1, -1) < s.racks(s.initial[part], -1, -1) {
			fewer++
		}
	}
	plan = s.plan()
	if fewer > 0 {
		warnings = append(warnings, fmt.Sprintf(
			"%d of the partitions will span fewer racks after the reassignment than they do now", fewer))
	}
	for i := range plan.After {
		if in := plan.After[i].In; in > 0 && in > s.nodes[i].headroom {
			warnings = append(warnings, fmt.Sprintf("broker %d will be over 85%% full", s.nodes[i].id))
		}
	}
	return plan, warnings, nil
}

// assign validates and sets the replicas of a partition.
func (s *state) assign(part int32, replicas []int32) error {
	if len(replicas) == 0 {
		return fmt.Errorf("the replica list is empty: specify at least one broker ID")
	}
	var to []int32
	for _, id := range replicas {
		at, known := s.index[id]
		stays := known && slices.Contains(s.initial[part], at)
		switch {
		case !known:
			return fmt.Errorf("broker %d does not exist", id)
		case slices.Contains(to, at):
			return fmt.Errorf("broker %d is listed twice", id)
		case !stays && !s.nodes[at].up:
			return fmt.Errorf("broker %d is offline and cannot receive a replica: start it first", id)
		case !stays && !s.nodes[at].available:
			return fmt.Errorf("broker %d is cordoned: run odradek broker undrain %d first", id, id)
		}
		to = append(to, at)
	}
	p := &s.Partitions[part]
	for position, at := range s.current[part] {
		s.nodes[at].count(p, position == 0, -1)
	}
	for position, at := range to {
		s.nodes[at].count(p, position == 0, 1)
	}
	s.current[part] = to
	return nil
}
