package balance

import (
	"cmp"
	"slices"
)

// Grow places so many new partitions of a topic on the emptiest brokers, each in as many racks as
// there can be. They are expected to become like those that it has. It returns nothing if the topic
// is not known, or too few brokers take replicas.
func Grow(c *Cluster, topic string, more int) [][]int32 {
	s := newState(c)
	var like Partition
	var has int64
	leads := make([]int, len(s.nodes))
	for i := range c.Partitions {
		if p := &c.Partitions[i]; p.Topic == topic && len(p.Replicas) > 0 {
			if has++; has == 1 {
				like.Replicas = p.Replicas
			}
			like.Bytes, like.Rate = like.Bytes+p.Bytes, like.Rate+p.Rate
			leads[s.is[i][0]]++
		}
	}
	if has == 0 {
		return nil
	}
	like.Bytes, like.Rate = like.Bytes/has, like.Rate/has
	out := make([][]int32, more)
	for i := range out {
		chosen := s.choose(&like)
		if len(chosen) < len(like.Replicas) {
			return nil
		}
		// Producers of the topic are spread by its own leaders.
		slices.SortStableFunc(chosen, func(a, b int32) int {
			return cmp.Or(cmp.Compare(leads[a], leads[b]),
				cmp.Compare(s.nodes[a].load[inLeaders], s.nodes[b].load[inLeaders]))
		})
		leads[chosen[0]]++
		for place, at := range chosen {
			s.nodes[at].count(&like, place == 0, 1)
			out[i] = append(out[i], s.nodes[at].id)
		}
	}
	return out
}

// choose picks the brokers of one new partition; fewer than it needs where there are no more.
func (s *state) choose(like *Partition) (chosen []int32) {
	shared := func(at int32) (n int) {
		for _, other := range chosen {
			if s.nodes[other].rack == s.nodes[at].rack {
				n++
			}
		}
		return n
	}
	for range like.Replicas {
		best := int32(-1)
		for i := range s.nodes {
			at := int32(i)
			if !s.nodes[at].takes || s.nodes[at].room <= 0 || slices.Contains(chosen, at) {
				continue
			}
			if best < 0 || shared(at) < shared(best) || shared(at) == shared(best) && s.emptier(like, at, best) {
				best = at
			}
		}
		if best < 0 {
			break
		}
		chosen = append(chosen, best)
	}
	return chosen
}
