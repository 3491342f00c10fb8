package moves

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// client returns a franz-go client, which shares no code with the nodes or the commands.
func (c *cluster) client(opts ...kgo.Opt) *kgo.Client {
	client := must(kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(strings.Split(c.bootstrap(), ",")...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(20 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond })}, opts...)...))
	c.addCleanup(client.Close)
	return client
}

// fill writes kib[p] KiB to partition p of a topic, in batches of at most batch KiB.
func (c *cluster) fill(topic string, batch int, kib ...int) {
	client := c.client(kgo.ProducerBatchMaxBytes(int32(batch<<10)), kgo.MaxBufferedBytes(32<<20),
		kgo.UnknownTopicRetries(-1)) // a broker of Kafka creates its replicas some time after the topic
	value := make([]byte, 8<<10)
	must(rand.Read(value))
	var first kgo.FirstErrPromise
	for p, n := range kib {
		for range n / 8 {
			client.Produce(c.ctx, &kgo.Record{Topic: topic, Partition: int32(p), Value: value}, first.Promise())
		}
	}
	check(first.Err())
}

// ledger records the acknowledged offset of every produced record, in order, for each partition. Each value is the
// record's sequence number.
type ledger struct {
	c      *cluster
	topic  string
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu     sync.Mutex
	acked  [][]int64
	failed error
}

// ledgerPause is the delay between two records of a partition, which leaves CPU time for the nodes.
const ledgerPause = 10 * time.Millisecond

// startLedger starts to produce to each partition, one record at a time, with acks=all.
func (c *cluster) startLedger(topic string, partitions int) *ledger {
	ctx, end := context.WithCancel(c.ctx)
	l := &ledger{c: c, topic: topic, cancel: end, acked: make([][]int64, partitions)}
	client := c.client()
	c.addCleanup(end)
	for p := range int32(partitions) {
		l.done.Go(func() {
			for n := 0; ctx.Err() == nil && l.write(client, p, n); n++ {
				time.Sleep(ledgerPause)
			}
		})
	}
	l.awaitProgress()
	return l
}

func (l *ledger) write(client *kgo.Client, p int32, n int) bool {
	r := &kgo.Record{Topic: l.topic, Partition: p, Value: fmt.Append(nil, n)}
	err := client.ProduceSync(context.Background(), r).FirstErr()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		l.acked[p] = append(l.acked[p], r.Offset)
	}
	l.failed = errors.Join(l.failed, err)
	return err == nil
}

// counts returns the number of acknowledged records in each partition.
func (l *ledger) counts() (out []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	check(l.failed)
	for _, offsets := range l.acked {
		out = append(out, len(offsets))
	}
	return out
}

// awaitProgress waits until each partition has acknowledged more records.
func (l *ledger) awaitProgress() {
	from := l.counts()
	l.c.await("producers make progress", func() string {
		for p, n := range l.counts() {
			if n < from[p]+10 {
				return fmt.Sprintf("%s-%d is stuck at %d", l.topic, p, n)
			}
		}
		return ""
	})
}

func (l *ledger) stop() {
	l.awaitProgress()
	l.cancel()
	l.done.Wait()
}

// verify reads the topic back, and returns the number of records. Each acknowledged record must be present exactly
// once, at its offset, and there must be no others.
func (l *ledger) verify() (total int) {
	want := l.counts()
	ctx, cancel := context.WithTimeout(l.c.ctx, waitTimeout)
	defer cancel()
	client := l.c.client(kgo.ConsumeTopics(l.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	var ends kadm.ListedOffsets
	l.c.await("the ends of "+l.topic, func() string {
		var err error
		if ends, err = kadm.NewClient(client).ListEndOffsets(ctx, l.topic); errors.Join(err, ends.Error()) != nil {
			return errors.Join(err, ends.Error()).Error()
		}
		return ""
	})
	ends.Each(func(o kadm.ListedOffset) {
		if total += int(o.Offset); int(o.Offset) != want[o.Partition] {
			fail("%s-%d ends at %d, and %d records were acknowledged", l.topic, o.Partition, o.Offset,
				want[o.Partition])
		}
	})
	for next := make([]int, len(want)); !slices.Equal(next, want); {
		fetches := client.PollFetches(ctx)
		check(errors.Join(fetches.Err(), ctx.Err()))
		fetches.EachRecord(func(r *kgo.Record) {
			n := next[r.Partition]
			if next[r.Partition]++; string(r.Value) != fmt.Sprint(n) || r.Offset != l.acked[r.Partition][n] {
				fail("%s-%d has record %s at offset %d, where number %d should be", l.topic, r.Partition, r.Value,
					r.Offset, n)
			}
		})
	}
	return total
}

// stopAndVerify stops the load, and checks that no record was lost.
func (l *ledger) stopAndVerify() {
	l.stop()
	printPassed("%d records acknowledged meanwhile: each is there once, at its offset", l.verify())
}
