package proto

import (
	"cmp"
	"slices"
)

// sticky divides partitions evenly, and keeps as many as possible with their previous owners.
type sticky struct {
	members     []groupMember
	topics      []string
	counts      map[string]int32
	subscribers map[string][]int // the indexes of the members subscribed to each topic
	load        []int            // the partition count of each member
	assigned    []map[string][]int32
}

func newSticky(members []groupMember, topics []string, counts map[string]int32) *sticky {
	s := &sticky{members: members, topics: topics, counts: counts, subscribers: map[string][]int{},
		load: make([]int, len(members))}
	for i, m := range members {
		s.assigned = append(s.assigned, map[string][]int32{})
		for _, topic := range m.topics {
			if !slices.Contains(s.subscribers[topic], i) {
				s.subscribers[topic] = append(s.subscribers[topic], i)
			}
		}
	}
	return s
}

func (s *sticky) add(member int, tp TopicPartition) {
	s.assigned[member][tp.Topic] = append(s.assigned[member][tp.Topic], tp.Partition)
	s.load[member]++
}

// assign writes each member's sorted partitions to out.
func (s *sticky) assign(out map[string][]TopicPartition) {
	kept := s.keep()
	for _, topic := range s.topics {
		for p := range s.counts[topic] {
			if tp := (TopicPartition{topic, p}); !kept[tp] {
				s.add(s.leastLoaded(topic), tp)
			}
		}
	}
	s.balance()
	for i, m := range s.members {
		var list []TopicPartition
		for topic, partitions := range s.assigned[i] { // any order: sorted below
			for _, p := range partitions {
				list = append(list, TopicPartition{topic, p})
			}
		}
		slices.SortFunc(list, comparePartitions)
		out[m.id] = list
	}
}

// keep assigns partitions to their previous owners. If several members claim a partition, the newest generation wins. A
// tie invalidates both claims, because the true owner is unknown.
func (s *sticky) keep() map[TopicPartition]bool {
	type claim struct {
		member     int
		generation int32
	}
	claims := map[TopicPartition]claim{}
	for i, m := range s.members {
		for _, tp := range m.owned {
			old, claimed := claims[tp]
			switch {
			case !slices.Contains(s.subscribers[tp.Topic], i) || tp.Partition < 0 || tp.Partition >= s.counts[tp.Topic]:
			case !claimed || m.generation > old.generation:
				claims[tp] = claim{i, m.generation}
			case m.generation == old.generation && old.member != i:
				claims[tp] = claim{-1, m.generation}
			}
		}
	}
	kept := map[TopicPartition]bool{}
	for _, topic := range s.topics {
		for p := range s.counts[topic] {
			tp := TopicPartition{topic, p}
			if c, ok := claims[tp]; ok && c.member >= 0 {
				kept[tp] = true
				s.add(c.member, tp)
			}
		}
	}
	return kept
}

// leastLoaded returns the subscriber of a topic with the fewest partitions. The lowest index breaks ties.
func (s *sticky) leastLoaded(topic string) int {
	return slices.MinFunc(s.subscribers[topic], func(a, b int) int {
		return cmp.Or(cmp.Compare(s.load[a], s.load[b]),
			cmp.Compare(a, b))
	})
}

// balance moves partitions from more to less loaded members until no single move improves the balance. It terminates
// because each move lowers the sum of the squared loads. It starts with the most loaded member, because a partition
// taken from a lighter one might have to move twice.
func (s *sticky) balance() {
	order := make([]int, len(s.members))
	for i := range order {
		order[i] = i
	}
	for moved := true; moved; {
		slices.SortFunc(order, func(a, b int) int {
			return cmp.Or(cmp.Compare(s.load[b], s.load[a]),
				cmp.Compare(a, b))
		})
		moved = slices.ContainsFunc(order, s.moveOne)
	}
}

// moveOne moves one partition from a member to one that has at least two fewer, and reports whether that was possible.
func (s *sticky) moveOne(from int) bool {
	to, of := -1, ""
	for _, topic := range s.topics {
		if len(s.assigned[from][topic]) == 0 {
			continue
		}
		if l := s.leastLoaded(topic); s.load[l]+1 < s.load[from] && (to < 0 || s.load[l] < s.load[to]) {
			to, of = l, topic
		}
	}
	if to < 0 {
		return false
	}
	list := s.assigned[from][of]
	last := len(list) - 1
	s.assigned[from][of] = list[:last]
	s.load[from]--
	s.add(to, TopicPartition{of, list[last]})
	return true
}
