package chart

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/internal/e2e/pods"
)

const (
	loadTopic      = "orders"
	loadPartitions = 6
)

// load is a client outside the Kubernetes cluster. It writes numbered records to each partition with acks=all, and
// reads them in a consumer group. Any failed, lost, duplicated or reordered record ends the check.
type load struct {
	client *kgo.Client
	fail   context.CancelCauseFunc

	stopping        atomic.Bool
	writers         sync.WaitGroup
	acked, consumed [loadPartitions]atomic.Int64

	mu            sync.Mutex
	maxAckLatency time.Duration // the longest wait for an acknowledgement
}

// startLoad starts the producer and the consumer. They use TLS and SCRAM if config is not nil.
func startLoad(ctx context.Context, fail context.CancelCauseFunc, bootstrap string, config *tls.Config) (*load, error) {
	options := []kgo.Opt{kgo.SeedBrokers(bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(200 * time.Millisecond),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			if !strings.HasPrefix(address, externalPrefix) {
				fail(fmt.Errorf("a broker has advertised the internal address %s to an external client", address))
				return nil, errors.New("unreachable from outside")
			}
			if config == nil {
				return pods.Dial(ctx, address)
			}
			return (&tls.Dialer{Config: config}).DialContext(ctx, network, address)
		})}
	if config != nil {
		options = append(options, kgo.SASL(scram.Auth{User: "admin", Pass: adminPassword}.AsSha512Mechanism()))
	}
	client, err := kgo.NewClient(append(options, kgo.ConsumerGroup("outside"))...)
	if err != nil {
		return nil, err
	}
	if err := pods.Await(ctx, "the bootstrap Service", func() error { return client.Ping(ctx) }); err != nil {
		return nil, err
	}
	if _, err := kadm.NewClient(client).CreateTopic(ctx, loadPartitions, -1, nil, loadTopic); err != nil {
		return nil, err
	}
	client.AddConsumeTopics(loadTopic)
	l := &load{client: client, fail: fail}
	for p := range int32(loadPartitions) {
		l.writers.Go(func() { l.write(ctx, p) })
	}
	go l.read(ctx)
	return l, nil
}

func (l *load) write(ctx context.Context, p int32) {
	for !l.stopping.Load() {
		started := time.Now()
		record := &kgo.Record{Topic: loadTopic, Partition: p, Value: fmt.Append(nil, l.acked[p].Load())}
		if err := l.client.ProduceSync(ctx, record).FirstErr(); err != nil {
			l.fail(fmt.Errorf("producing to partition %d: %w", p, err))
			return
		}
		l.acked[p].Add(1)
		l.mu.Lock()
		l.maxAckLatency = max(l.maxAckLatency, time.Since(started))
		l.mu.Unlock()
		time.Sleep(50 * time.Millisecond) // limits the rate
	}
}

func (l *load) read(ctx context.Context) {
	for ctx.Err() == nil {
		fetches := l.client.PollFetches(ctx)
		if fetches.IsClientClosed() {
			return
		}
		fetches.EachRecord(func(r *kgo.Record) {
			next := l.consumed[r.Partition].Load()
			if string(r.Value) != fmt.Sprint(r.Offset) || r.Offset > next {
				l.fail(fmt.Errorf("partition %d has record %s at offset %d, expected number %d", r.Partition, r.Value,
					r.Offset, next))
			}
			l.consumed[r.Partition].Store(max(next, r.Offset+1)) // a group may deliver a record again
		})
	}
}

// awaitConsumed waits until the consumer has read all records acknowledged so far in each partition, plus the given
// number of further records.
func (l *load) awaitConsumed(ctx context.Context, more int64) (total int64, err error) {
	for p := range l.acked {
		goal := l.acked[p].Load() + more
		total += goal
		if err := pods.Await(ctx, "the external client", func() error {
			if n := l.consumed[p].Load(); n < goal {
				return fmt.Errorf("it has consumed %d of %d records of partition %d", n, goal, p)
			}
			return nil
		}); err != nil {
			return 0, err
		}
	}
	return total, nil
}

func (l *load) finish(ctx context.Context) error {
	defer l.client.Close()
	l.stopping.Store(true)
	l.writers.Wait()
	total, err := l.awaitConsumed(ctx, 0)
	if err == nil {
		fmt.Printf("the external client produced and consumed %d records in order; longest wait for an "+
			"acknowledgement: %.1f s\n", total, l.maxAckLatency.Seconds())
	}
	return err
}
