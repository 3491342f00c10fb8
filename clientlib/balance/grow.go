package balance

import (
	"cmp"
	"slices"
)

// Grow places more new partitions of a topic on the least loaded brokers, and spreads each over as many racks as
// possible. It assumes that they will be as large and busy as the topic's average partition. It returns nil if the
// topic is unknown or too few brokers accept replicas.
func Grow(c *Cluster, topic string, more int) [][]int32 {
	s := newState(c)
	var typical Partition
	var count int64
	leads := make([]int, len(s.nodes))
	for i := range c.Partitions {
		if p := &c.Partitions[i]; p.Topic == topic && len(p.Replicas) > 0 {
			if count++; count == 1 {
				typical.Replicas = p.Replicas
			}
			typical.Bytes, typical.Rate = typical.Bytes+p.Bytes, typical.Rate+p.Rate
			leads[s.current[i][0]]++
		}
	}
	if count == 0 {
		return nil
	}
	typical.Bytes, typical.Rate = typical.Bytes/count, typical.Rate/count
	out := make([][]int32, more)
	for i := range out {
		chosen := s.choose(&typical)
		if len(chosen) < len(typical.Replicas) {
			return nil
		}
		// Balance the topic's own leaders first, so that its produce traffic is spread evenly.
		slices.SortStableFunc(chosen, func(a, b int32) int {
			return cmp.Or(cmp.Compare(leads[a], leads[b]),
				cmp.Compare(s.nodes[a].load[inLeaders], s.nodes[b].load[inLeaders]))
		})
		leads[chosen[0]]++
		for position, at := range chosen {
			s.nodes[at].count(&typical, position == 0, 1)
			out[i] = append(out[i], s.nodes[at].id)
		}
	}
	return out
}

// choose picks the brokers for one new partition. It returns too few if not enough brokers are eligible.
func (s *state) choose(typical *Partition) (chosen []int32) {
	shared := func(at int32) (n int) {
		for _, other := range chosen {
			if s.nodes[other].rack == s.nodes[at].rack {
				n++
			}
		}
		return n
	}
	for range typical.Replicas {
		best := int32(-1)
		for i := range s.nodes {
			at := int32(i)
			if !s.nodes[at].receives || s.nodes[at].headroom <= 0 || slices.Contains(chosen, at) {
				continue
			}
			if best < 0 || shared(at) < shared(best) || shared(at) == shared(best) && s.lessLoaded(typical, at, best) {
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
