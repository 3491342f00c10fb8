package group

import (
	"math/bits"
	"slices"
)

// memberSet is a bit set of indexes into the members of an assignment.
type memberSet []uint64

func newMemberSet(members int) memberSet { return make(memberSet, (members+63)/64) }

func (s memberSet) add(member int)    { s[member/64] |= 1 << (member % 64) }
func (s memberSet) remove(member int) { s[member/64] &^= 1 << (member % 64) }

// firstIn returns the first member that is in both sets.
func (s memberSet) firstIn(other memberSet) (member int, ok bool) {
	for i, word := range s {
		if both := word & other[i]; both != 0 {
			return i*64 + bits.TrailingZeros64(both), true
		}
	}
	return 0, false
}

// loadIndex finds the least loaded subscriber of a topic without visiting each member.
type loadIndex struct {
	members     int
	subscribers []memberSet // by topic
	levels      []loadLevel // by ascending load; none is empty
}

// loadLevel holds the members that have the same number of partitions.
type loadLevel struct {
	load, size int
	members    memberSet
}

func newLoadIndex(members []*assignorMember, topics int) *loadIndex {
	x := &loadIndex{members: len(members), subscribers: make([]memberSet, topics)}
	for topic := range x.subscribers {
		x.subscribers[topic] = newMemberSet(len(members))
	}
	for i, m := range members {
		for _, topic := range m.topics {
			x.subscribers[topic].add(i)
		}
		x.add(i, len(m.newTarget))
	}
	return x
}

// leastLoaded returns the first subscriber of a topic with the fewest partitions. The topic must have a subscriber.
func (x *loadIndex) leastLoaded(topic int) int {
	for i := range x.levels {
		if member, ok := x.levels[i].members.firstIn(x.subscribers[topic]); ok {
			return member
		}
	}
	panic("invariant: an assigned topic has no subscriber")
}

// move records that the load of a member has changed.
func (x *loadIndex) move(member, from, to int) {
	i, _ := x.find(from)
	x.levels[i].members.remove(member)
	x.levels[i].size--
	if x.levels[i].size == 0 {
		x.levels = slices.Delete(x.levels, i, i+1)
	}
	x.add(member, to)
}

func (x *loadIndex) add(member, load int) {
	i, found := x.find(load)
	if !found {
		x.levels = slices.Insert(x.levels, i, loadLevel{load: load, members: newMemberSet(x.members)})
	}
	x.levels[i].members.add(member)
	x.levels[i].size++
}

func (x *loadIndex) find(load int) (int, bool) {
	return slices.BinarySearchFunc(x.levels, load, func(l loadLevel, load int) int { return l.load - load })
}
