package queues

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

// offsetRange holds the start and end offsets that a partition had when the reader first queried them.
type offsetRange struct{ start, end int64 }

// reader reads records by offset, from one partition at a time.
type reader struct {
	client       *clientlib.Client
	admin        *clientlib.Admin
	consumer     *clientlib.Consumer
	timeout      time.Duration
	offsetRanges map[clientlib.TopicPartition]offsetRange

	// The result of the latest lookup: all records from a position up to an offset.
	cachedFrom clientlib.LogPosition
	cachedTo   int64
	cached     []clientlib.Consumed
}

func newReader(client *clientlib.Client, timeout time.Duration) (*reader, error) {
	// Set no fetch wait time, so that a fetch at the end of one partition does not delay the next fetch from the same
	// broker.
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{Reset: proto.ResetNone, MaxWait: -1, NoSessions: true})
	return &reader{client: client, admin: client.Admin(), consumer: consumer, timeout: cmp.Or(timeout, 30*time.Second),
		offsetRanges: map[clientlib.TopicPartition]offsetRange{}}, err
}

// loadOffsetRanges queries and stores the current start and end offsets of partitions.
func (r *reader) loadOffsetRanges(ctx context.Context, parts ...clientlib.TopicPartition) error {
	starts, err := r.admin.Offsets(ctx, clientlib.OffsetEarliest, false, parts...)
	if err != nil {
		return err
	}
	ends, err := r.admin.Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	for _, o := range starts {
		r.offsetRanges[o.TopicPartition] = offsetRange{start: o.Offset}
	}
	for _, o := range ends {
		r.offsetRanges[o.TopicPartition] = offsetRange{r.offsetRanges[o.TopicPartition].start, o.Offset}
	}
	return err
}

// read returns the records of one fetch from a position below the log end, and the offset after them.
func (r *reader) read(ctx context.Context, at clientlib.LogPosition) ([]clientlib.Consumed, int64, error) {
	ctx, cancel := r.client.WithTimeout(ctx, r.timeout)
	defer cancel()
	r.consumer.Assign(at.Topic, at.Partition, proto.At(record.Offset(at.Offset)))
	defer r.consumer.Unassign(at.Topic, at.Partition)
	fetched, err := r.consumer.PollPartition(ctx)
	if err != nil {
		return nil, 0, fmt.Errorf("cannot read offset %d of %s-%d: %w", at.Offset, at.Topic, at.Partition, err)
	}
	next, _, _ := r.consumer.Position(at.Topic, at.Partition)
	return fetched.Records, next, nil
}

// lookup returns the record at a position, or nil if retention or compaction has removed it. Lookups in ascending
// offset order reuse the records of the previous fetch.
func (r *reader) lookup(ctx context.Context, at clientlib.LogPosition) (_ *clientlib.Consumed, err error) {
	if _, known := r.offsetRanges[at.TopicPartition]; !known {
		if err := r.loadOffsetRanges(ctx, at.TopicPartition); err != nil {
			return nil, err
		}
	}
	if log := r.offsetRanges[at.TopicPartition]; at.Offset < log.start || at.Offset >= log.end {
		return nil, nil
	}
	if at.TopicPartition != r.cachedFrom.TopicPartition || at.Offset < r.cachedFrom.Offset || at.Offset >= r.cachedTo {
		r.cachedFrom = at
		if r.cached, r.cachedTo, err = r.read(ctx, at); err != nil {
			return nil, err
		}
	}
	i, found := slices.BinarySearchFunc(r.cached, at.Offset,
		func(c clientlib.Consumed, offset int64) int { return cmp.Compare(c.Offset, offset) })
	if !found {
		return nil, nil
	}
	return &r.cached[i], nil
}
