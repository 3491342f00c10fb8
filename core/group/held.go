package group

import (
	"slices"

	"odradek/core/group/records"
)

// A member commits what it has processed, and meanwhile its epoch may rise. So each partition has the epoch
// in which the member got it (KIP-1251): a commit of that or a later one is the owner's.

// held are partitions of a member.
type held struct {
	places []place
	since  []int32 // the member's epoch in which it got each
}

func (h *held) epoch(p place) (epoch int32, has bool) {
	i, has := slices.BinarySearchFunc(h.places, p, comparePlaces)
	if !has {
		return 0, false
	}
	return h.since[i], true
}

// heldSince are partitions that came in one epoch.
func heldSince(places []place, epoch int32) held {
	return held{places, slices.Repeat([]int32{epoch}, len(places))}
}

// date gives what the member has now the epochs that it had before. What is new came in the epoch to which
// the member goes.
func (c *current) date(was *current) {
	c.assigned.since = make([]int32, len(c.assigned.places))
	for i, p := range c.assigned.places {
		epoch, had := was.assigned.epoch(p)
		if !had {
			epoch = c.epoch
		}
		c.assigned.since[i] = epoch
	}
	c.revoking.since = make([]int32, len(c.revoking.places))
	for i, p := range c.revoking.places {
		epoch, had := was.assigned.epoch(p)
		if !had {
			epoch, _ = was.revoking.epoch(p)
		}
		c.revoking.since[i] = epoch
	}
}

// ownedSince reports since when the member has a partition. What it is to give up is its own until then.
func (c *current) ownedSince(p place) (epoch int32, owned bool) {
	if epoch, owned = c.assigned.epoch(p); owned {
		return epoch, true
	}
	return c.revoking.epoch(p)
}

// storedHeld converts stored partitions. Those without a stored epoch get the given one.
func storedHeld(topics []records.TopicPartitions, epoch int32) (h held) {
	type dated struct {
		place
		since int32
	}
	var list []dated
	for _, t := range topics {
		for i, partition := range t.Partitions {
			since := max(epoch, 0)
			if t.Epochs != nil {
				since = t.Epochs[i]
			}
			list = append(list, dated{place{t.TopicID, partition}, since})
		}
	}
	slices.SortStableFunc(list, func(a, b dated) int { return comparePlaces(a.place, b.place) })
	for i := range list {
		if i == 0 || list[i].place != list[i-1].place {
			h.places, h.since = append(h.places, list[i].place), append(h.since, list[i].since)
		}
	}
	return h
}
