package cli

import (
	"context"
	"slices"
	"strconv"
	"strings"
)

// In a mixed cluster, a record acknowledged with acks=all is on disk on the Odradek brokers, but may be only in the
// page cache on the Apache Kafka brokers. The CLI therefore marks the replicas on Kafka brokers.

// kafkaBrokers returns the IDs of the Apache Kafka brokers in a mixed cluster, or nil if they cannot be determined.
func (s *session) kafkaBrokers(ctx context.Context) (ids []int32) {
	all, err := s.admin().Impatient(lookPatience).Registered(ctx)
	if err != nil {
		return nil // the marks are optional
	}
	for i := range all {
		if all[i].Kafka {
			ids = append(ids, all[i].ID)
		}
	}
	return ids
}

// markKafkaReplicas records which replicas of each partition are on Apache Kafka brokers.
func (d *describedJSON) markKafkaReplicas(kafkaIDs []int32) {
	for i := range d.Partitions {
		p := &d.Partitions[i]
		for _, id := range p.Replicas {
			if slices.Contains(kafkaIDs, id) {
				p.Kafka = append(p.Kafka, id)
			}
		}
	}
}

// formatWithAsterisks formats the IDs in all, with an asterisk after those in marked.
func formatWithAsterisks(all, marked []int32) string {
	var out []string
	for _, id := range all {
		text := strconv.Itoa(int(id))
		if slices.Contains(marked, id) {
			text += "*"
		}
		out = append(out, text)
	}
	return strings.Join(out, ",")
}
