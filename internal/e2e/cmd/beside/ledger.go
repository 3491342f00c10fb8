package beside

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// ledger records the acknowledged offset of every produced record, in order, for each partition.
type ledger struct {
	client *kgo.Client
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu         sync.Mutex
	acked      [partitions][]int64
	maxLatency time.Duration // the longest wait for an acknowledgement
	failed     error
}

// startLedger produces records to each partition one at a time, with acks=all. Each value is the record's sequence
// number.
func startLedger(ctx context.Context, on *cluster) (*ledger, error) {
	c, err := on.connect(worker, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RequiredAcks(kgo.AllISRAcks()), kgo.ProducerLinger(0), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(ctx)
	l := &ledger{client: c, cancel: end}
	for p := range int32(partitions) {
		l.done.Go(func() { l.write(ctx, p) })
	}
	return l, nil
}

func (l *ledger) write(ctx context.Context, p int32) {
	for n := 0; ctx.Err() == nil; n++ {
		started := time.Now()
		r := l.client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Partition: p, Value: fmt.Append(nil, n)})[0]
		l.mu.Lock()
		if l.maxLatency = max(l.maxLatency, time.Since(started)); r.Err == nil {
			l.acked[p] = append(l.acked[p], r.Record.Offset)
		} else {
			l.failed = errors.Join(l.failed, fmt.Errorf("%s-%d: %w", topic, p, r.Err))
		}
		l.mu.Unlock()
		if r.Err != nil {
			return
		}
	}
}

func (l *ledger) longestLatency() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.maxLatency
}

// ackedOffsets returns the offsets that have been acknowledged so far.
func (l *ledger) ackedOffsets() [partitions][]int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acked // later appends do not affect this copy
}

// awaitProgress waits until each partition has acknowledged some more records.
func (l *ledger) awaitProgress(ctx context.Context) error {
	const more = 100
	var from [partitions]int
	for first := true; ; first = false {
		l.mu.Lock()
		left, err := 0, l.failed
		for p := range l.acked {
			if first {
				from[p] = len(l.acked[p])
			}
			left += max(0, more-len(l.acked[p])+from[p])
		}
		l.mu.Unlock()
		if err != nil || left == 0 {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (l *ledger) stop() error {
	l.cancel()
	l.done.Wait()
	l.client.Close()
	return l.failed
}

// check reads the topic back. Each acknowledged record must be present exactly once, at its offset, and there must be
// no others.
func (l *ledger) check(ctx context.Context, on *cluster) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	c, err := on.connect(worker, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer c.Close()
	ends, err := kadm.NewClient(c).ListEndOffsets(ctx, topic)
	if err != nil {
		return err
	}
	left, total := int64(0), 0
	ends.Each(func(o kadm.ListedOffset) { left += o.Offset })
	var next [partitions]int
	for left > 0 {
		fetches := c.PollFetches(ctx)
		if err := errors.Join(fetches.Err(), ctx.Err()); err != nil {
			return err
		}
		fetches.EachRecord(func(r *kgo.Record) {
			left--
			acked, n := l.acked[r.Partition], next[r.Partition]
			next[r.Partition]++
			if n >= len(acked) || string(r.Value) != fmt.Sprint(n) || r.Offset != acked[n] {
				err = errors.Join(err, fmt.Errorf("%s-%d has record %s at offset %d, want record %d", topic,
					r.Partition, r.Value, r.Offset, n))
			}
		})
		if err != nil {
			return err
		}
	}
	for p := range l.acked {
		if next[p] != len(l.acked[p]) {
			return fmt.Errorf("%s-%d has %d of the %d records that were acknowledged", topic, p, next[p], len(l.acked[p]))
		}
		total += next[p]
	}
	fmt.Printf("%d records acknowledged, each there once and in order; longest wait of a producer %.1f s\n", total,
		l.maxLatency.Seconds())
	return nil
}
