package writer

import (
	"context"
	"errors"
	"fmt"

	"odradek/internal/services/iceberg/rows"
)

// The errors of Log.Read, possibly wrapped, after which the writer compares the log with the table again.
var (
	ErrOutOfRange    = errors.New("the offset is outside the log")
	ErrLeaderChanged = errors.New("the leader epoch has changed, so the log may have been truncated")
)

// Log reads one topic with isolation level read_committed.
type Log interface {
	// Describe returns a state that is at least as new as the call. It fails if any partition is unavailable.
	Describe(ctx context.Context) (Topic, error)
	// Read makes one bounded round of fetches from the topic ID that Describe last returned, and prefers the first
	// positions. It passes the committed records from each position on to each, in offset order per partition, and
	// returns an error of each unchanged or wrapped. next[i] is from[i], advanced past the records, markers, aborted
	// batches and compacted offsets that were read.
	Read(ctx context.Context, from []Position, each func(*rows.Record) error) (next []Position, err error)
}

// Topic is the state of a topic.
type Topic struct {
	ID         [16]byte
	Compacted  bool
	Partitions []Partition // by index
}

// Partition holds the offsets that the leader of an epoch has reported.
type Partition struct {
	Start       int64
	Stable      int64 // the last stable offset
	End         int64 // the high watermark
	LeaderEpoch int32
}

// Position is where a read starts.
type Position struct {
	Partition int32
	Offset    int64
	// Until is the first offset that the caller does not need. A Log may use it to fetch less.
	Until int64
	// LeaderEpoch is the fetch's current leader epoch, or -1 for any. Another epoch causes ErrLeaderChanged.
	LeaderEpoch int32
}

// emptyRounds is the number of consecutive rounds without progress after which a read fails.
const emptyRounds = 5

// readRound reads until at least one position has advanced. It passes on only the requested records.
func readRound(ctx context.Context, log Log, from []Position, each func(*rows.Record) error) ([]Position, error) {
	next := append([]Position(nil), from...)
	byPartition := make(map[int32]*Position, len(next))
	for i := range next {
		byPartition[next[i].Partition] = &next[i]
	}
	for range emptyRounds {
		reached, err := log.Read(ctx, from, func(r *rows.Record) error {
			at := byPartition[r.Partition]
			if at == nil || r.Offset < at.Offset || r.Offset >= at.Until {
				return nil
			}
			at.Offset = r.Offset + 1
			return each(r)
		})
		if err != nil {
			return nil, err
		}
		advanced := false
		for i := range next {
			next[i].Offset = max(next[i].Offset, min(reached[i].Offset, next[i].Until))
			advanced = advanced || next[i].Offset > from[i].Offset
		}
		if advanced {
			return next, nil
		}
	}
	return nil, fmt.Errorf("partition %d returns no records at offset %d: check its leader with odradek cluster health",
		from[0].Partition, from[0].Offset)
}

// readAll reads each position up to its end.
func readAll(ctx context.Context, log Log, from []Position, each func(*rows.Record) error) (err error) {
	for from = unfinished(from); len(from) > 0 && err == nil; from = unfinished(from) {
		from, err = readRound(ctx, log, from, each)
	}
	return err
}

func unfinished(positions []Position) (rest []Position) {
	for _, at := range positions {
		if at.Offset < at.Until {
			rest = append(rest, at)
		}
	}
	return rest
}
