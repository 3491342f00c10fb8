//go:build cgo

package histories

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Chain is a consume-transform-produce workload. The members of a group consume the recorder's topic and produce one
// record per input record, in transactions that also commit the group's offsets. Whatever faults hit brokers and
// members, each input must lead to exactly one output.
type Chain struct {
	From, To string
	copied   int          // the number of output records
	starts   atomic.Int64 // the number of member starts; a member restarts after a fatal error
}

// NewChain returns a Chain that consumes the given topic.
func NewChain(from string) *Chain { return &Chain{From: from, To: from + "-passed"} }

func (c *Chain) group() string { return c.To }

// Counts returns the number of copied records and the number of member starts.
func (c *Chain) Counts() (copied int, starts int64) { return c.copied, c.starts.Load() }

// lastKey is the key of the record that marks the end of each output partition.
const lastKey = "end"

// Finish runs a final member that copies the remaining records, and compares the output with the input. Call it after
// the faults have stopped.
func (c *Chain) Finish(ctx context.Context, bootstrap string, r *Recorder) error {
	ctx, cancel := context.WithTimeout(ctx, r.Drain)
	defer cancel()
	k, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ConsumeTopics(c.To),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	defer r.closed(0, k.Close)
	admin := kadm.NewClient(k)
	listed, err := admin.ListEndOffsets(ctx, c.From)
	if err != nil {
		return err
	}
	ends := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { ends[o.Partition] = o.Offset })
	copying, stop := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() {
		done <- c.supervise(copying, func(ctx context.Context) error { return c.runClientlib(ctx, bootstrap, "last") })
	}()
	err = awaitCommitted(ctx, admin, c.group(), c.From, ends)
	stop()
	if err = errors.Join(<-done, err); err != nil {
		return err
	}
	for p := range ends { // any order: independent
		if err := k.ProduceSync(ctx, &kgo.Record{Topic: c.To, Partition: p, Key: []byte(lastKey)}).FirstErr(); err != nil {
			return fmt.Errorf("marking the end of the chain's output: %w", err)
		}
	}
	return c.compare(ctx, k, ends)
}

// compare reads the output to its end, and checks that each input offset occurs once.
func (c *Chain) compare(ctx context.Context, k *kgo.Client, ends map[int32]int64) error {
	times := map[int32][]int{}
	for p, end := range ends { // any order: independent
		times[p] = make([]int, end)
	}
	for open := len(ends); open > 0; {
		fetches := k.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("%d partitions of %s cannot be read to their end: a transaction may be open", open, c.To)
		}
		fetches.EachRecord(func(o *kgo.Record) {
			if string(o.Key) == lastKey {
				open--
			} else if at, err := strconv.Atoi(string(o.Key)); err == nil && at < len(times[o.Partition]) {
				times[o.Partition][at]++
				c.copied++
			}
		})
	}
	var errs []error
	for p, list := range times { // any order: the errors are sorted
		for at, n := range list {
			if n != 1 && len(errs) < 10 {
				errs = append(errs, fmt.Errorf("offset %d of %s-%d was copied %d times", at, c.From, p, n))
			}
		}
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(errs...)
}
