package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// recallsConsumers reports whether a partition is to get a new leader epoch because consumers may
// read from a follower that can serve no more (KIP-392). franz-go leaves a dead replica only when
// the metadata show another leader or epoch, or after half an hour. Kafka's controller raises none.
// Coordinators would load their partitions again, so these are left alone.
func (e *election) recallsConsumers(t *image.Topic, p *image.Partition, a ask) bool {
	if !e.node.Replication.NearestReplica || a.leaves == nil || !slices.Contains(p.Isr, *a.leaves) ||
		config.InternalTopic(t.Name) {
		return false
	}
	b, known := e.img.Broker(*a.leaves)
	return !known || b.Rack != nil
}
