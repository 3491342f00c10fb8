package writer

import (
	"context"
	"errors"
	"slices"

	"odradek/internal/services/iceberg/table"
)

// ReadHold returns the offsets up to which a broker may delete and compact the given partitions, or all partitions if
// none is given. A stopped table stores no mark, so ReadHold repeats the writer's check for those partitions. It writes
// nothing, and reads no data file.
func ReadHold(ctx context.Context, c Config, local ...int32) (hold Hold, err error) {
	selected := func(partition int32) bool { return len(local) == 0 || slices.Contains(local, partition) }
	err = retry(func(bool) error {
		v, err := loadView(ctx, c)
		if err != nil {
			return err
		}
		hold.TopicID, v.skipsRows = v.topic.ID, true
		if err := v.check(ctx, selected); err != nil || v.stored == nil {
			return err
		}
		hold.Next = make([]int64, len(v.progress.Partitions))
		for i, cursor := range v.progress.Partitions {
			if selected(int32(i)) {
				hold.Next[i] = cursor.Next
			}
		}
		return nil
	})
	if errors.Is(err, table.ErrNoTable) || stateOf(err) == Stopped {
		return hold, nil
	}
	return hold, err
}
