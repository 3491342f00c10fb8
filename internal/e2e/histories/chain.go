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

// Chain is a group whose members read the recorder's topic and write one record for each that they read, in transactions that hold the group's offsets, too. Whatever happens to brokers and members, each
// input leads to one output.
type Chain struct {
	From, To string
	passed   int          // records of the output
	lives    atomic.Int64 // of members: who is told that it cannot go on begins anew
}

// NewChain follows a topic.
func NewChain(from string) *Chain { return &Chain{From: from, To: from + "-passed"} }

func (c *Chain) group() string { return c.To }

// Counts are the records that were passed on, and how many members there were, one after the other.
func (c *Chain) Counts() (passed int, lives int64) { return c.passed, c.lives.Load() }

// lastKey ends each partition of the output.
const lastKey = "end"

// Finish has a last member pass on what the others have left, and compares the output with the input. The nodes are at rest then.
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
	passing, stop := context.WithCancel(ctx)
	told := make(chan error, 1)
	go func() {
		told <- c.again(passing, func(ctx context.Context) error { return c.ours(ctx, bootstrap, "last") })
	}()
	err = awaitCommitted(ctx, admin, c.group(), c.From, ends)
	stop()
	if err = errors.Join(<-told, err); err != nil {
		return err
	}
	for p := range ends { // any order: each by itself
		if err := k.ProduceSync(ctx, &kgo.Record{Topic: c.To, Partition: p, Key: []byte(lastKey)}).FirstErr(); err != nil {
			return fmt.Errorf("the end of the chain's output: %w", err)
		}
	}
	return c.compare(ctx, k, ends)
}

// compare reads the output up to its end.
func (c *Chain) compare(ctx context.Context, k *kgo.Client, ends map[int32]int64) error {
	times := map[int32][]int{}
	for p, end := range ends { // any order: each by itself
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
				c.passed++
			}
		})
	}
	var wrong []error
	for p, list := range times { // any order: a text
		for at, n := range list {
			if n != 1 && len(wrong) < 10 {
				wrong = append(wrong, fmt.Errorf("offset %d of %s-%d was passed on %d times", at, c.From, p, n))
			}
		}
	}
	slices.SortFunc(wrong, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(wrong...)
}
