package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// mustRedirectConsumers reports whether a partition needs a new leader epoch because consumers may be reading from a
// follower that is leaving the ISR (KIP-392). The franz-go client stops fetching from a dead replica only when the
// leader or the epoch changes, or after 30 minutes. Kafka's controller does not raise the epoch in this case. Internal
// topics are excluded, because their coordinators would have to reload.
func (e *election) mustRedirectConsumers(t *image.Topic, p *image.Partition, a ask) bool {
	if !e.node.Replication.NearestReplica || a.leaves == nil || !slices.Contains(p.Isr, *a.leaves) ||
		config.InternalTopic(t.Name) {
		return false
	}
	b, known := e.img.Broker(*a.leaves)
	return !known || b.Rack != nil
}
