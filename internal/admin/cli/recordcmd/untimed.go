package recordcmd

import (
	"context"
	"fmt"

	"odradek/clientlib"
	"odradek/internal/admin/cli/subcommand"
)

// requireTimestamps returns an error if a deletion by time would take records of unknown age. A lookup by time skips
// records without a timestamp. They count as old only if an old record follows them, so the last record decides.
func requireTimestamps(ctx context.Context, s *subcommand.Session, logs []offsetRange, newStarts []int64) error {
	firstTimed, err := offsetsOf(ctx, s.Admin(), 0, false, logs) // needs no READ permission
	if err != nil {
		return err
	}
	var last []clientlib.LogPosition
	for i, log := range logs {
		if newStarts[i] <= log.start {
			continue
		}
		at := clientlib.LogPosition{TopicPartition: log.TopicPartition, Offset: newStarts[i] - 1}
		if firstTimed[i] < 0 {
			return untimedError(at)
		}
		last = append(last, at)
	}
	times, err := s.Admin().RecordTimes(ctx, last...)
	if err != nil {
		s.Log("odradek: warning: cannot check whether the plan deletes new records without a timestamp: %v", err)
	}
	for _, at := range last {
		if timestamp, found := times[at]; found && timestamp.UnixMilli() < 0 {
			return untimedError(at)
		}
	}
	return nil
}

func untimedError(at clientlib.LogPosition) error {
	return fmt.Errorf("nothing was deleted, because offset %d of %s-%d has no timestamp and may be new: select "+
		"%[2]s:%[3]d, and use --before with an offset, -N or latest", at.Offset, at.Topic, at.Partition)
}
