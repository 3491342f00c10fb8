package group

import (
	"slices"

	"odradek/core/group/records"
)

// A member's epoch may increase between processing a record and committing its offset. Each partition therefore records
// the epoch in which it was assigned to the member (KIP-1251). A commit with that epoch or a later one is valid.

// ownedPartitions is a set of partitions that a member owns.
type ownedPartitions struct {
	partitions []partitionID
	epochs     []int32 // for each partition, the member epoch in which it was assigned
}

func (h *ownedPartitions) epoch(p partitionID) (epoch int32, has bool) {
	i, has := slices.BinarySearchFunc(h.partitions, p, comparePartitions)
	if !has {
		return 0, false
	}
	return h.epochs[i], true
}

// ownedFromEpoch returns a set of partitions that were all assigned in the same epoch.
func ownedFromEpoch(partitions []partitionID, epoch int32) ownedPartitions {
	return ownedPartitions{partitions, slices.Repeat([]int32{epoch}, len(partitions))}
}

// inheritEpochs copies the assignment epochs from the member's previous state. New partitions get the member's new
// epoch.
func (c *currentAssignment) inheritEpochs(was *currentAssignment) {
	c.assigned.epochs = make([]int32, len(c.assigned.partitions))
	for i, p := range c.assigned.partitions {
		epoch, had := was.assigned.epoch(p)
		if !had {
			epoch = c.epoch
		}
		c.assigned.epochs[i] = epoch
	}
	c.revoking.epochs = make([]int32, len(c.revoking.partitions))
	for i, p := range c.revoking.partitions {
		epoch, had := was.assigned.epoch(p)
		if !had {
			epoch, _ = was.revoking.epoch(p)
		}
		c.revoking.epochs[i] = epoch
	}
}

// ownedSince returns the epoch in which a partition was assigned to the member. The member owns a partition until it
// has revoked it.
func (c *currentAssignment) ownedSince(p partitionID) (epoch int32, owned bool) {
	if epoch, owned = c.assigned.epoch(p); owned {
		return epoch, true
	}
	return c.revoking.epoch(p)
}

// ownedFromStored converts stored partitions. Those without a stored epoch get the given one.
func ownedFromStored(topics []records.TopicPartitions, epoch int32) (h ownedPartitions) {
	type partitionEpoch struct {
		partitionID
		epoch int32
	}
	var list []partitionEpoch
	for _, t := range topics {
		for i, partition := range t.Partitions {
			since := max(epoch, 0)
			if t.Epochs != nil {
				since = t.Epochs[i]
			}
			list = append(list, partitionEpoch{partitionID{t.TopicID, partition}, since})
		}
	}
	slices.SortStableFunc(list,
		func(a, b partitionEpoch) int { return comparePartitions(a.partitionID, b.partitionID) })
	for i := range list {
		if i == 0 || list[i].partitionID != list[i-1].partitionID {
			h.partitions, h.epochs = append(h.partitions, list[i].partitionID), append(h.epochs, list[i].epoch)
		}
	}
	return h
}
