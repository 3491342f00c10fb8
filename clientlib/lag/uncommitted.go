package lag

import (
	"context"
	"errors"

	"odradek/clientlib"
)

// addUncommitted adds the lag of assigned partitions without a committed offset. It counts all their records, which
// overstates the lag if the group starts at the end of the log.
func (r *Reader) addUncommitted(ctx context.Context, groups []Group, committed [][]clientlib.CommitOffset,
	read [][]clientlib.TopicPartition) error {
	groupsOf := map[clientlib.TopicPartition][]int{} // the groups without a committed offset in each partition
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
			if groupsOf[tp] == nil {
				parts = append(parts, tp)
			}
			groupsOf[tp] = append(groupsOf[tp], i)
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
			for _, i := range groupsOf[o.TopicPartition] {
				groups[i].Lag += max(o.Offset+start, 0)
			}
			delete(groupsOf, o.TopicPartition)
		}
	}
	for _, left := range groupsOf { // any order: independent
		for _, i := range left {
			groups[i].Partly = true
		}
	}
	return errors.Join(startsErr, endsErr)
}
