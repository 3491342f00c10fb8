package group

import (
	"slices"

	"odradek/core/group/records"
)

// A member's epoch may increase between processing a record and committing its offset. Each partition therefore records
// the epoch in which it was assigned to the member (KIP-1251). A commit with that epoch or a later one is valid.

// held is a set of partitions that a member owns.
type held struct {
	places []place
	since  []int32 // for each partition, the member epoch in which it was assigned
}

func (h *held) epoch(p place) (epoch int32, has bool) {
	i, has := slices.BinarySearchFunc(h.places, p, comparePlaces)
	if !has {
		return 0, false
	}
	return h.since[i], true
}

// heldSince returns a set of partitions that were all assigned in the same epoch.
func heldSince(places []place, epoch int32) held {
	return held{places, slices.Repeat([]int32{epoch}, len(places))}
}

// inheritEpochs copies the assignment epochs from the member's previous state. New partitions get the member's new
// epoch.
func (c *current) inheritEpochs(was *current) {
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

// ownedSince returns the epoch in which a partition was assigned to the member. The member owns a partition until it
// has revoked it.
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
