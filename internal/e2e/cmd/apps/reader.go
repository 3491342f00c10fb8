package apps

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// reader counts the output records of each input.
type reader struct {
	client      *kgo.Client
	inputNumber func(value []byte) (int, error)
	counts      map[int]int
	total       int
}

func newReader(seeds kgo.Opt, level kgo.IsolationLevel, number func([]byte) (int, error)) (*reader, error) {
	client, err := kgo.NewClient(seeds, kgo.ConsumeTopics(outputTopic), kgo.FetchIsolationLevel(level),
		kgo.FetchMaxWait(500*time.Millisecond), kgo.MetadataMinAge(250*time.Millisecond))
	return &reader{client: client, inputNumber: number, counts: map[int]int{}}, err
}

// poll counts the records that arrive within a second. The client retries failed fetches by itself.
func (r *reader) poll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, record := range r.client.PollFetches(ctx).Records() {
		n, err := r.inputNumber(record.Value)
		if err != nil {
			return fmt.Errorf("partition %d, offset %d: unexpected record %q: %w", record.Partition, record.Offset,
				record.Value, err)
		}
		r.counts[n]++
		r.total++
	}
	return nil
}

// checkExactlyOnce returns an error unless the output has one record for each input, and no other record.
func (r *reader) checkExactlyOnce(inputs int) error {
	for n := range inputs {
		if r.counts[n] != 1 {
			return fmt.Errorf("input %d has %d committed output records, expected 1", n, r.counts[n])
		}
	}
	if r.total != inputs {
		return fmt.Errorf("%d committed output records belong to no input", r.total-inputs)
	}
	return nil
}
