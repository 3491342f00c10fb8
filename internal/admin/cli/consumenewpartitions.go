package cli

import (
	"context"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// defaultMetadataMaxAge is the default of metadata.max.age.ms.
const defaultMetadataMaxAge = 5 * time.Minute

// watchPartitions checks every metadata.max.age.ms whether the topics have new partitions, and sends those on the
// returned channel until ctx ends.
func (s *session) watchPartitions(ctx context.Context, topics []string,
	known []clientlib.TopicPartition) <-chan []clientlib.TopicPartition {
	newPartitions := make(chan []clientlib.TopicPartition)
	age := s.config.client.Connection.MetadataMaxAge
	if age <= 0 {
		age = defaultMetadataMaxAge
	}
	go func() {
		tick := time.NewTicker(max(age, 10*time.Millisecond))
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			current, err := s.partitions(ctx, topics, nil)
			if err != nil {
				continue // the consumer reports the same failure
			}
			isKnown := func(tp clientlib.TopicPartition) bool { return slices.Contains(known, tp) }
			added := slices.DeleteFunc(current, isKnown)
			if len(added) == 0 {
				continue
			}
			known = append(known[:len(known):len(known)], added...)
			select {
			case newPartitions <- added:
			case <-ctx.Done():
				return
			}
		}
	}()
	return newPartitions
}

// assignNewPartitions starts to consume newly created partitions. It reads them from the beginning, because all their
// records were written after the command started.
func (r *consumption) assignNewPartitions() {
	select {
	case added := <-r.newPartitions:
		for _, tp := range added {
			r.s.say("odradek: topic %s has a new partition, %d; reading it from the beginning", tp.Topic, tp.Partition)
		}
		r.assign(added, proto.Earliest())
	default:
	}
}
