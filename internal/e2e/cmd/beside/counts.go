package beside

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// streamsCountChecker feeds and checks a Kafka Streams application. The application counts the records of the topic
// "numbers" by key with exactly-once semantics, and writes each new count to the topic "out".
type streamsCountChecker struct {
	client  *kgo.Client
	cancel  context.CancelFunc
	done    sync.WaitGroup
	written atomic.Int64
	total   atomic.Int64 // the number of records counted

	byKey map[string]int // the last count of each key; accessed only by the read method

	mu  sync.Mutex
	err error
}

// maxBacklog limits how far the producer may run ahead of the application. An application that lags far behind would
// not expose faults.
const maxBacklog = 200

func startStreamsCountChecker(c *cluster) (*streamsCountChecker, error) {
	client, err := c.connect(worker, kgo.ConsumeTopics("out"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ProducerLinger(0))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &streamsCountChecker{client: client, cancel: cancel, byKey: map[string]int{}}
	s.done.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			r := &kgo.Record{Topic: "numbers", Key: fmt.Append(nil, i%12), Value: []byte("x")}
			if err := client.ProduceSync(context.Background(), r).FirstErr(); err != nil {
				s.fail(err)
				return
			}
			for s.written.Add(1); ctx.Err() == nil && s.written.Load() > s.total.Load()+maxBacklog; {
				time.Sleep(5 * time.Millisecond)
			}
		}
	})
	go s.read()
	return s, nil
}

// read consumes the counts until the client is closed. Each count must be one more than the previous one of its key.
func (s *streamsCountChecker) read() {
	for {
		fetches := s.client.PollFetches(context.Background())
		if fetches.IsClientClosed() {
			return
		}
		fetches.EachError(func(t string, p int32, err error) { s.fail(fmt.Errorf("%s-%d: %w", t, p, err)) })
		fetches.EachRecord(func(r *kgo.Record) {
			key := string(r.Key)
			if n, _ := strconv.Atoi(string(r.Value)); n != s.byKey[key]+1 {
				s.fail(fmt.Errorf("count %d of key %s is followed by %s, at offset %d of partition %d", s.byKey[key],
					key, r.Value, r.Offset, r.Partition))
			}
			s.byKey[key]++
			s.total.Add(1)
		})
	}
}

func (s *streamsCountChecker) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = errors.Join(s.err, err)
}

func (s *streamsCountChecker) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// stop stops the producer.
func (s *streamsCountChecker) stop() {
	s.cancel()
	s.done.Wait()
}

func (s *streamsCountChecker) close() {
	s.stop()
	s.client.Close()
}

// describeMissing describes the shortfall if fewer than written records have been counted.
func (s *streamsCountChecker) describeMissing(written int64) string {
	if total := s.total.Load(); total < written {
		return fmt.Sprintf("Kafka Streams has counted %d of %d records", total, written)
	}
	return ""
}

func (s *streamsCountChecker) report() {
	fmt.Printf("Kafka Streams has counted all %d records once\n", s.total.Load())
}
