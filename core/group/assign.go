package group

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// reader is a group member as the assignor sees it. The assignor stores the member's new target assignment in gets.
type reader struct {
	id, instance string
	topics       []int   // the indexes of its subscribed topics, in ascending order
	had          []place // its previous target assignment
	gets         []place
}

// readTopic is a subscribed topic.
type readTopic struct {
	id         record.UUID
	partitions int32
	readers    int // the number of subscribers; if 0, the topic is not assigned
}

// runAssignor assigns partitions to the members. The topics must be sorted by ID.
func runAssignor(assignor string, readers []*reader, topics []readTopic) {
	if assignor == "range" {
		assignRange(readers, topics)
		return
	}
	assignUniform(readers, topics)
}

// assignRange gives each subscriber a contiguous range of each topic, so that topics of equal size are co-partitioned.
// It is not sticky.
func assignRange(readers []*reader, topics []readTopic) {
	order := slices.Clone(readers)
	slices.SortFunc(order, func(a, b *reader) int {
		if (a.instance == "") != (b.instance == "") {
			return cmp.Compare(b.instance, a.instance) // static members come first
		}
		return cmp.Or(cmp.Compare(a.instance, b.instance), cmp.Compare(a.id, b.id))
	})
	next, extra := make([]int32, len(topics)), make([]int32, len(topics))
	for i, t := range topics {
		if t.readers > 0 {
			extra[i] = t.partitions % int32(t.readers)
		}
	}
	for _, r := range order {
		for _, i := range r.topics {
			t := &topics[i]
			n := t.partitions / int32(t.readers)
			if extra[i] > 0 {
				extra[i]--
				n++
			}
			for range n {
				r.gets = append(r.gets, place{t.id, next[i]})
				next[i]++
			}
		}
	}
	for _, r := range order {
		r.gets = sortedPlaces(r.gets)
	}
}

// assignUniform balances the partition counts as far as the subscriptions allow. Within that constraint, members keep
// their previous partitions.
func assignUniform(readers []*reader, topics []readTopic) {
	total := int32(0)
	same := true
	for _, t := range topics {
		total += t.partitions
		same = same && t.readers == len(readers)
	}
	if len(readers) == 0 {
		return
	}
	u := uniform{readers: readers, topics: topics}
	if same {
		u.least, u.extra = int(total)/len(readers), int(total)%len(readers)
		u.keepQuota()
		u.assignRemaining()
	} else {
		u.keepAll()
		u.assignToLeastLoaded()
		u.balance()
	}
	for _, r := range readers {
		r.gets = sortedPlaces(r.gets)
	}
}

// uniform holds the state of one run of the uniform assignor.
type uniform struct {
	readers      []*reader
	topics       []readTopic
	taken        map[place]bool
	least, extra int // the minimum per member, and the number of members that get one more
}

// exists reports whether a partition exists and belongs to a subscribed topic.
func (u *uniform) exists(p place) (topic int, ok bool) {
	i, found := slices.BinarySearchFunc(u.topics, p.topic, func(t readTopic, id record.UUID) int {
		return comparePlaces(place{topic: t.id}, place{topic: id})
	})
	return i, found && p.partition < u.topics[i].partitions
}

// keepQuota lets each member keep its previous partitions up to its quota. A member may keep one more while extra
// partitions remain.
func (u *uniform) keepQuota() {
	u.taken = map[place]bool{}
	for _, r := range u.readers {
		for _, p := range r.had {
			if _, ok := u.exists(p); !ok || u.taken[p] {
				continue
			}
			if len(r.gets) == u.least {
				if u.extra == 0 {
					break
				}
				u.extra--
			} else if len(r.gets) > u.least {
				break
			}
			u.taken[p] = true
			r.gets = append(r.gets, p)
		}
	}
}

// assignRemaining assigns the remaining partitions to members that are below their quota.
func (u *uniform) assignRemaining() {
	at := 0
	for _, t := range u.topics {
		for n := range t.partitions {
			p := place{t.id, n}
			if u.taken[p] {
				continue
			}
			for ; ; at++ {
				r := u.readers[at]
				if len(r.gets) < u.least {
					break
				}
				if len(r.gets) == u.least && u.extra > 0 {
					u.extra--
					break
				}
			}
			u.readers[at].gets = append(u.readers[at].gets, p)
		}
	}
}

// keepAll lets each member keep all previous partitions of topics to which it still subscribes.
func (u *uniform) keepAll() {
	u.taken = map[place]bool{}
	for _, r := range u.readers {
		for _, p := range r.had {
			if i, ok := u.exists(p); ok && !u.taken[p] && r.subscribesTo(i) {
				u.taken[p] = true
				r.gets = append(r.gets, p)
			}
		}
	}
}

func (r *reader) subscribesTo(topic int) bool {
	_, found := slices.BinarySearch(r.topics, topic)
	return found
}

// assignToLeastLoaded assigns each remaining partition to the least loaded subscriber. It starts with the topics that
// have the most partitions per subscriber.
func (u *uniform) assignToLeastLoaded() {
	order := make([]int, len(u.topics))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := &u.topics[a], &u.topics[b]
		return cmp.Compare(int64(y.partitions)*int64(x.readers), int64(x.partitions)*int64(y.readers))
	})
	for _, i := range order {
		if u.topics[i].readers == 0 {
			continue
		}
		for n := range u.topics[i].partitions {
			if p := (place{u.topics[i].id, n}); !u.taken[p] {
				r := u.leastLoaded(i)
				r.gets = append(r.gets, p)
			}
		}
	}
}

// leastLoaded returns the first subscriber of a topic with the fewest partitions.
func (u *uniform) leastLoaded(topic int) (lightest *reader) {
	for _, r := range u.readers {
		if r.subscribesTo(topic) && (lightest == nil || len(r.gets) < len(lightest.gets)) {
			lightest = r
		}
	}
	return lightest
}

// balanceRounds limits the number of passes over all members.
const balanceRounds = 16

// balance moves partitions to subscribers that have at least two fewer than the current owner.
func (u *uniform) balance() {
	moved := true
	for round := 0; moved && round < balanceRounds; round++ {
		moved = false
		for _, r := range u.readers {
			for i := len(r.gets) - 1; i >= 0; i-- {
				topic, _ := u.exists(r.gets[i])
				if to := u.leastLoaded(topic); len(to.gets)+1 < len(r.gets) {
					to.gets = append(to.gets, r.gets[i])
					r.gets = slices.Delete(r.gets, i, i+1)
					moved = true
				}
			}
		}
	}
}
