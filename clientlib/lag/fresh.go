package lag

import (
	"context"
	"errors"

	"odradek/clientlib"
)

// addFresh counts what is in partitions that members have, and in which nothing is committed: a group
// that has read nothing yet is behind by all of it, unless it begins at the end.
func (r *Reader) addFresh(ctx context.Context, groups []Group, committed [][]clientlib.CommitOffset,
	read [][]clientlib.TopicPartition) error {
	of := map[clientlib.TopicPartition][]int{} // groups, by what is fresh to them
	var parts []clientlib.TopicPartition
	for i := range groups {
		known := map[clientlib.TopicPartition]bool{}
		for _, o := range committed[i] {
			known[o.TopicPartition] = o.Offset >= 0
		}
		for _, tp := range read[i] {
			if known[tp] {
				continue
			}
			if of[tp] == nil {
				parts = append(parts, tp)
			}
			of[tp] = append(of[tp], i)
			groups[i].Fresh++
		}
	}
	if len(parts) == 0 {
		return nil
	}
	starts, startsErr := r.admin.Offsets(ctx, clientlib.OffsetEarliest, false, parts...)
	ends, endsErr := r.admin.Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	held := map[clientlib.TopicPartition]int64{}
	for _, o := range starts {
		held[o.TopicPartition] = -o.Offset
	}
	for _, o := range ends {
		if start, ok := held[o.TopicPartition]; ok {
			for _, i := range of[o.TopicPartition] {
				groups[i].Lag += max(o.Offset+start, 0)
			}
			delete(of, o.TopicPartition)
		}
	}
	for _, left := range of { // any order: each by itself
		for _, i := range left {
			groups[i].Partly = true
		}
	}
	return errors.Join(startsErr, endsErr)
}
