package group

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// assignorMember is a group member as the assignor sees it. The assignor stores the member's new target assignment in
// newTarget.
type assignorMember struct {
	id, instance   string
	topics         []int         // the indexes of its subscribed topics, in ascending order
	previousTarget []partitionID // its previous target assignment
	newTarget      []partitionID
}

// assignorTopic is a subscribed topic.
type assignorTopic struct {
	id          record.UUID
	partitions  int32
	subscribers int // the number of subscribers; if 0, the topic is not assigned
}

// runAssignor assigns partitions to the members. The topics must be sorted by ID.
func runAssignor(assignor string, readers []*assignorMember, topics []assignorTopic) {
	if assignor == "range" {
		assignRange(readers, topics)
		return
	}
	assignUniform(readers, topics)
}

// assignRange gives each subscriber a contiguous range of each topic, so that topics of equal size are co-partitioned.
// It is not sticky.
func assignRange(readers []*assignorMember, topics []assignorTopic) {
	order := slices.Clone(readers)
	slices.SortFunc(order, func(a, b *assignorMember) int {
		if (a.instance == "") != (b.instance == "") {
			return cmp.Compare(b.instance, a.instance) // static members come first
		}
		return cmp.Or(cmp.Compare(a.instance, b.instance), cmp.Compare(a.id, b.id))
	})
	next, extra := make([]int32, len(topics)), make([]int32, len(topics))
	for i, t := range topics {
		if t.subscribers > 0 {
			extra[i] = t.partitions % int32(t.subscribers)
		}
	}
	for _, r := range order {
		for _, i := range r.topics {
			t := &topics[i]
			n := t.partitions / int32(t.subscribers)
			if extra[i] > 0 {
				extra[i]--
				n++
			}
			for range n {
				r.newTarget = append(r.newTarget, partitionID{t.id, next[i]})
				next[i]++
			}
		}
	}
	for _, r := range order {
		r.newTarget = sortedPartitions(r.newTarget)
	}
}

// assignUniform balances the partition counts as far as the subscriptions allow. Within that constraint, members keep
// their previous partitions.
func assignUniform(readers []*assignorMember, topics []assignorTopic) {
	total := int32(0)
	same := true
	for _, t := range topics {
		total += t.partitions
		same = same && t.subscribers == len(readers)
	}
	if len(readers) == 0 {
		return
	}
	u := uniformAssignor{members: readers, topics: topics}
	if same {
		u.minPerMember, u.extra = int(total)/len(readers), int(total)%len(readers)
		u.keepQuota()
		u.assignRemaining()
	} else {
		u.keepAll()
		u.loads = newLoadIndex(readers, len(topics))
		u.assignToLeastLoaded()
		u.balance()
	}
	for _, r := range readers {
		r.newTarget = sortedPartitions(r.newTarget)
	}
}

// uniformAssignor holds the state of one run of the uniform assignor.
type uniformAssignor struct {
	members             []*assignorMember
	topics              []assignorTopic
	taken               map[partitionID]bool
	loads               *loadIndex // only if the subscriptions differ
	minPerMember, extra int        // the minimum per member, and the number of members that get one more
}

// exists reports whether a partition exists and belongs to a subscribed topic.
func (u *uniformAssignor) exists(p partitionID) (topic int, ok bool) {
	i, found := slices.BinarySearchFunc(u.topics, p.topic, func(t assignorTopic, id record.UUID) int {
		return comparePartitions(partitionID{topic: t.id}, partitionID{topic: id})
	})
	return i, found && p.partition < u.topics[i].partitions
}

// keepQuota lets each member keep its previous partitions up to its quota. A member may keep one more while extra
// partitions remain.
func (u *uniformAssignor) keepQuota() {
	u.taken = map[partitionID]bool{}
	for _, r := range u.members {
		for _, p := range r.previousTarget {
			if _, ok := u.exists(p); !ok || u.taken[p] {
				continue
			}
			if len(r.newTarget) == u.minPerMember {
				if u.extra == 0 {
					break
				}
				u.extra--
			} else if len(r.newTarget) > u.minPerMember {
				break
			}
			u.taken[p] = true
			r.newTarget = append(r.newTarget, p)
		}
	}
}

// assignRemaining assigns the remaining partitions to members that are below their quota.
func (u *uniformAssignor) assignRemaining() {
	at := 0
	for _, t := range u.topics {
		for n := range t.partitions {
			p := partitionID{t.id, n}
			if u.taken[p] {
				continue
			}
			for ; ; at++ {
				r := u.members[at]
				if len(r.newTarget) < u.minPerMember {
					break
				}
				if len(r.newTarget) == u.minPerMember && u.extra > 0 {
					u.extra--
					break
				}
			}
			u.members[at].newTarget = append(u.members[at].newTarget, p)
		}
	}
}

// keepAll lets each member keep all previous partitions of topics to which it still subscribes.
func (u *uniformAssignor) keepAll() {
	u.taken = map[partitionID]bool{}
	for _, r := range u.members {
		for _, p := range r.previousTarget {
			if i, ok := u.exists(p); ok && !u.taken[p] && r.subscribesTo(i) {
				u.taken[p] = true
				r.newTarget = append(r.newTarget, p)
			}
		}
	}
}

func (r *assignorMember) subscribesTo(topic int) bool {
	_, found := slices.BinarySearch(r.topics, topic)
	return found
}

// assignToLeastLoaded assigns each remaining partition to the least loaded subscriber. It starts with the topics that
// have the most partitions per subscriber.
func (u *uniformAssignor) assignToLeastLoaded() {
	order := make([]int, len(u.topics))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := &u.topics[a], &u.topics[b]
		return cmp.Compare(int64(y.partitions)*int64(x.subscribers), int64(x.partitions)*int64(y.subscribers))
	})
	for _, i := range order {
		if u.topics[i].subscribers == 0 {
			continue
		}
		for n := range u.topics[i].partitions {
			if p := (partitionID{u.topics[i].id, n}); !u.taken[p] {
				u.give(u.loads.leastLoaded(i), p)
			}
		}
	}
}

// give adds a partition to the target of a member.
func (u *uniformAssignor) give(member int, p partitionID) {
	r := u.members[member]
	u.loads.move(member, len(r.newTarget), len(r.newTarget)+1)
	r.newTarget = append(r.newTarget, p)
}

// balanceRounds limits the number of passes over all members.
const balanceRounds = 16

// balance moves partitions to subscribers that have at least two fewer than the current owner.
func (u *uniformAssignor) balance() {
	moved := true
	for round := 0; moved && round < balanceRounds; round++ {
		moved = false
		for from, r := range u.members {
			for i := len(r.newTarget) - 1; i >= 0; i-- {
				topic, _ := u.exists(r.newTarget[i])
				if to := u.loads.leastLoaded(topic); len(u.members[to].newTarget)+1 < len(r.newTarget) {
					u.give(to, r.newTarget[i])
					u.loads.move(from, len(r.newTarget), len(r.newTarget)-1)
					r.newTarget = slices.Delete(r.newTarget, i, i+1)
					moved = true
				}
			}
		}
	}
}
