package group

import (
	"encoding/binary"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// shareAssignor is the name of the only assignor of share groups.
const shareAssignor = "simple"

// sharePool is a set of partitions that have the same subscribers.
type sharePool struct {
	members    []int // indexes into the group's members
	partitions []partitionID
}

// assignShares returns the target assignment of each member for a set of subscribed partitions.
func assignShares(img *image.Image, members []*shareMember, places []partitionID) [][]partitionID {
	subscribers := map[record.UUID][]int{}
	for i, m := range members {
		for _, name := range m.Topics {
			if t, ok := img.Topic(name); ok {
				subscribers[t.ID] = append(subscribers[t.ID], i)
			}
		}
	}
	var pools []*sharePool
	byMembers := map[string]*sharePool{}
	for _, t := range byTopic(places) {
		var key []byte
		for _, i := range subscribers[t.id] {
			key = binary.AppendUvarint(key, uint64(i))
		}
		pool := byMembers[string(key)]
		if pool == nil {
			pool = &sharePool{members: subscribers[t.id]}
			byMembers[string(key)], pools = pool, append(pools, pool)
		}
		pool.partitions = append(pool.partitions, partitionsOfTopic(places, t.id)...)
	}
	targets := make([][]partitionID, len(members))
	for _, pool := range pools {
		pool.assign(members, targets)
	}
	for i := range targets {
		targets[i] = sortedPartitions(targets[i])
	}
	return targets
}

// assign adds the pool's partitions to the targets. Members that have few partitions so far get the remainder.
func (pool *sharePool) assign(members []*shareMember, targets [][]partitionID) {
	slices.SortStableFunc(pool.members, func(a, b int) int { return len(targets[a]) - len(targets[b]) })
	previous, topics := make([][]int, len(pool.members)), byTopic(pool.partitions)
	for i, m := range pool.members {
		for _, t := range topics {
			for _, p := range partitionsOfTopic(members[m].target, t.id) {
				if at, found := slices.BinarySearchFunc(pool.partitions, p, comparePartitions); found {
					previous[i] = append(previous[i], at)
				}
			}
		}
	}
	for i, partitions := range spreadShares(len(pool.partitions), previous) {
		for _, at := range partitions {
			targets[pool.members[i]] = append(targets[pool.members[i]], pool.partitions[at])
		}
	}
}

// spreadShares gives each partition ⌈members / partitions⌉ members, so that the numbers of partitions of any two
// members differ by at most one. Within those rules, members keep their previous partitions. The function modifies
// previous.
func spreadShares(partitions int, previous [][]int) [][]int {
	members := len(previous)
	membersPerPartition := (members + partitions - 1) / partitions
	quota, extra := partitions*membersPerPartition/members, partitions*membersPerPartition%members
	next, holders := make([][]int, members), make([]int, partitions)
	give := func(m, p int) { next[m], holders[p] = append(next[m], p), holders[p]+1 }
	keep := func(m, limit int) {
		for ; len(previous[m]) > 0 && len(next[m]) < limit; previous[m] = previous[m][1:] {
			if p := previous[m][0]; holders[p] < membersPerPartition {
				give(m, p)
			}
		}
	}
	for m := range next {
		keep(m, quota)
	}
	for m := 0; m < members && extra > 0; m++ {
		if keep(m, quota+1); len(next[m]) > quota {
			extra--
		}
	}
	// Either sharing or quota is 1, so a member below its quota never holds a partition that still needs members.
	p := 0
	for m := range next {
		for len(next[m]) < quota {
			if holders[p] < membersPerPartition {
				give(m, p)
			} else {
				p++
			}
		}
	}
	for ; p < partitions; p++ {
		for m := 0; holders[p] < membersPerPartition; m++ {
			if len(next[m]) == quota && !slices.Contains(next[m], p) {
				give(m, p)
			}
		}
	}
	return next
}
