package healing

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// census holds the facts about a metadata image that take a scan of all partitions.
type census struct {
	down      []record.NodeID // the fenced or unregistered brokers that have replicas, sorted
	moving    int             // the reassignments in progress
	restoring string          // a topic that is being restored, if any
}

func takeCensus(img *image.Image) (c census) {
	seen := map[record.NodeID]bool{}
	for _, m := range membersOf(img) {
		seen[m.id] = true
	}
	for t := range img.Topics() {
		if img.Restoring(t.ID) != nil {
			c.restoring = t.Name
		}
		for _, p := range t.Partitions {
			if p.Moving() {
				c.moving++
			}
			for _, id := range p.Replicas {
				if !seen[id] {
					seen[id] = true
					c.down = append(c.down, id)
				}
			}
		}
	}
	slices.Sort(c.down)
	return c
}

// Reassigning reports whether any reassignment is in progress.
func Reassigning(img *image.Image) bool { return takeCensus(img).moving > 0 }

// partitionOf returns the metadata of a partition, or nil.
func partitionOf(img *image.Image, topic string, partition int32) *image.Partition {
	if t, ok := img.Topic(topic); ok && int(partition) < len(t.Partitions) {
		return t.Partitions[partition]
	}
	return nil
}

func hasTarget(p *image.Partition, replicas []int32) bool {
	return slices.EqualFunc(p.Target(), replicas, func(a record.NodeID, b int32) bool { return int32(a) == b })
}
