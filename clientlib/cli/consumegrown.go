package cli

import (
	"context"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// metadataAge is what metadata.max.age.ms is where nobody sets it.
const metadataAge = 5 * time.Minute

// watchPartitions looks each metadata.max.age.ms whether topics have more partitions than are
// known, and hands these over, until ctx ends.
func (s *session) watchPartitions(ctx context.Context, topics []string,
	known []clientlib.TopicPartition) <-chan []clientlib.TopicPartition {
	grown := make(chan []clientlib.TopicPartition)
	age := s.config.client.Connection.MetadataMaxAge
	if age <= 0 {
		age = metadataAge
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
			now, err := s.partitions(ctx, topics, nil)
			if err != nil {
				continue // whoever reads hears of it
			}
			isKnown := func(tp clientlib.TopicPartition) bool { return slices.Contains(known, tp) }
			fresh := slices.DeleteFunc(now, isKnown)
			if len(fresh) == 0 {
				continue
			}
			known = append(known[:len(known):len(known)], fresh...)
			select {
			case grown <- fresh:
			case <-ctx.Done():
				return
			}
		}
	}()
	return grown
}

// takeGrown reads partitions that topics have got, from their beginning: all that is in them has
// come since this began.
func (r *reading) takeGrown() {
	select {
	case fresh := <-r.grown:
		for _, tp := range fresh {
			r.s.say("odradek: topic %s has a new partition, %d; reading it from the beginning", tp.Topic, tp.Partition)
		}
		r.assign(fresh, proto.Earliest())
	default:
	}
}
