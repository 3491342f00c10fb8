package controller

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// BoundNewTopics gives the topics that records create a committed log start of 0.
func BoundNewTopics(img *image.Image, records []image.Record) {
	for _, r := range records {
		if t, ok := r.(*image.TopicRecord); ok {
			t.Bounded = img.CommitsBounds()
		}
	}
}

// commitBounds returns the record with the proposals of a broker that change something. It ignores the others without
// an error, because a leader repeats its proposal until the metadata has it.
func commitBounds(img *image.Image, from record.NodeID, proposals []image.PartitionBounds) []image.Record {
	seen := map[stream.ID]bool{}
	accepted := slices.DeleteFunc(proposals, func(p image.PartitionBounds) bool {
		repeated := seen[p.ID]
		seen[p.ID] = true
		return repeated || !advancesBounds(img, from, &p)
	})
	if len(accepted) == 0 || !img.CommitsBounds() {
		return nil
	}
	return []image.Record{&image.NoOpRecord{Bounds: accepted}}
}

// advancesBounds reports whether a proposal is from the current leader, and is neither a retry nor overtaken.
func advancesBounds(img *image.Image, from record.NodeID, p *image.PartitionBounds) bool {
	t, exists := img.TopicByID(p.ID.Topic)
	if !exists || p.ID.Partition < 0 || int(p.ID.Partition) >= len(t.Partitions) {
		return false
	}
	partition := t.Partitions[p.ID.Partition]
	leads := partition.Leader == from && partition.LeaderEpoch == p.Epoch
	if !leads || len(p.Late) > stream.MaxLateArrivals || !img.MayHaveBounds(p.ID, p.Bounds) {
		return false
	}
	old, found := img.Bounds(p.ID)
	return !found || p.Reaches(old) && !old.Includes(p.Bounds)
}
