//go:build cgo

package histories

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// transactionTimeout is the members' transaction timeout. A dead member blocks the others for that long.
const transactionTimeout = 10 * time.Second

// Members returns members that use three client libraries. One of them is stopped and restarted continually with the
// same transactional ID.
func (c *Chain) Members() []Client {
	member := func(run func(ctx context.Context, bootstrap string, r *Recorder) error) Client {
		return func(ctx context.Context, bootstrap string, r *Recorder) error {
			return c.supervise(ctx, func(ctx context.Context) error { return run(ctx, bootstrap, r) })
		}
	}
	return []Client{
		member(func(ctx context.Context, bootstrap string, _ *Recorder) error {
			return c.runClientlib(ctx, bootstrap, "ours")
		}),
		member(func(ctx context.Context, bootstrap string, _ *Recorder) error {
			lifetime, cancel := context.WithTimeout(ctx, time.Duration(2+rand.IntN(10))*time.Second)
			defer cancel()
			return c.runClientlib(lifetime, bootstrap, "restless")
		}),
		member(c.franz), member(c.librdkafka),
	}
}

// supervise runs a member until ctx is done, and restarts it after a failure, as a process supervisor would.
func (c *Chain) supervise(ctx context.Context, run func(context.Context) error) error {
	for ctx.Err() == nil {
		c.starts.Add(1)
		if run(ctx) != nil {
			select {
			case <-time.After(200 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
	return nil
}

func (c *Chain) runClientlib(ctx context.Context, bootstrap, name string) error {
	k, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer k.Close()
	g, errGroup := k.Group(clientlib.GroupConfig{ID: c.group(), Topics: []string{c.From}, Assignors: []proto.Assignor{proto.AssignRange}, SessionTimeout: memberSession,
		HeartbeatInterval: memberSession / 10, Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest,
			ReadCommitted: true, MaxWait: 100 * time.Millisecond}})
	p, errProducer := k.NewProducer(clientlib.ProducerConfig{TransactionalID: c.To + "-" + name,
		TransactionTimeout: transactionTimeout})
	if err := errors.Join(errGroup, errProducer); err != nil {
		return err
	}
	err = g.Process(ctx, p, func(ctx context.Context, t *clientlib.Txn, records []clientlib.Consumed) error {
		for i := range records {
			at := records[i].Offset
			if err := t.Produce(ctx, &clientlib.Message{Topic: c.To, Partition: new(records[i].Partition),
				Key: strconv.AppendInt(nil, at, 10)}, nil); err != nil {
				return err
			}
		}
		return nil
	})
	leave, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	_ = g.Close(leave) // If the coordinator is unreachable, the session expires instead.
	return err
}

func (c *Chain) franz(ctx context.Context, bootstrap string, r *Recorder) error {
	s, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(bootstrap, ",")...), kgo.TransactionalID(c.To+"-franz"), kgo.TransactionTimeout(transactionTimeout), kgo.ConsumerGroup(c.group()),
		kgo.ConsumeTopics(c.From), kgo.Balancers(kgo.RangeBalancer()), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(memberSession),
		kgo.HeartbeatInterval(memberSession/10), kgo.FetchMaxWait(100*time.Millisecond), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer r.closed(17, s.Close)
	for ctx.Err() == nil {
		fetches := s.PollRecords(ctx, 200)
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := s.Begin(); err != nil {
			return err
		}
		failed := kgo.AbortingFirstErrPromise(s.Client())
		fetches.EachRecord(func(r *kgo.Record) {
			s.Produce(ctx, &kgo.Record{Topic: c.To, Partition: r.Partition, Key: strconv.AppendInt(nil, r.Offset, 10)}, failed.Promise())
		})
		if _, err := s.End(context.WithoutCancel(ctx), failed.Err() == nil); err != nil {
			return err
		}
	}
	return nil
}

// librdkafka copies records as librdkafka's examples do. A member that loses partitions discards the records that it
// has not copied yet, and a member that gets an error restarts.
func (c *Chain) librdkafka(ctx context.Context, bootstrap string, r *Recorder) error {
	p, err := kafka.NewProducer(&kafka.ConfigMap{"bootstrap.servers": bootstrap, "transactional.id": c.To + "-librdkafka", "transaction.timeout.ms": int(transactionTimeout.Milliseconds()),
		"linger.ms": 0, "reconnect.backoff.max.ms": 200, "log_level": 0})
	if err != nil {
		return err
	}
	defer r.closed(18, p.Close)
	go func() {
		for range p.Events() { // Delivery reports can be discarded, because a failed record fails the transaction.
		}
	}()
	k, err := kafka.NewConsumer(&kafka.ConfigMap{"bootstrap.servers": bootstrap, "group.id": c.group(), "auto.offset.reset": "earliest", "enable.auto.commit": false, "isolation.level": "read_committed",
		"session.timeout.ms": int(memberSession.Milliseconds()), "heartbeat.interval.ms": int(memberSession.Milliseconds() / 10), "max.poll.interval.ms": 10_000, "partition.assignment.strategy": "range", "reconnect.backoff.max.ms": 200, "log_level": 0})
	if err != nil {
		return err
	}
	defer r.closed(18, func() { _ = k.Close() })
	if err := p.InitTransactions(ctx); err != nil {
		return err
	}
	var read []*kafka.Message
	err = k.SubscribeTopics([]string{c.From}, func(_ *kafka.Consumer, e kafka.Event) error {
		if _, lost := e.(kafka.RevokedPartitions); lost {
			read = nil
		}
		return nil // librdkafka then assigns and revokes the partitions itself.
	})
	for err == nil && ctx.Err() == nil {
		m, ok := k.Poll(20).(*kafka.Message)
		if ok && m.TopicPartition.Error == nil {
			if read = append(read, m); len(read) < 200 {
				continue
			}
		}
		if len(read) > 0 {
			err = c.copyWithTimeout(ctx, p, k, read)
			read = nil
		}
	}
	return err
}

// copyWithTimeout abandons a client that hangs. If the group coordinator is killed just before the offsets are sent to
// it, librdkafka waits forever.
func (c *Chain) copyWithTimeout(
	ctx context.Context, p *kafka.Producer, k *kafka.Consumer, read []*kafka.Message,
) error {
	ended := make(chan error, 1)
	go func() { ended <- c.copyBatch(ctx, p, k, read) }()
	select {
	case err := <-ended:
		return err
	case <-time.After(3 * transactionTimeout):
		return errors.New("librdkafka hangs")
	}
}

func (c *Chain) copyBatch(ctx context.Context, p *kafka.Producer, k *kafka.Consumer, read []*kafka.Message) error {
	if err := p.BeginTransaction(); err != nil {
		return err
	}
	next := map[int32]kafka.Offset{}
	for _, m := range read {
		at := m.TopicPartition
		next[at.Partition] = at.Offset + 1
		if err := p.Produce(&kafka.Message{TopicPartition: kafka.TopicPartition{Topic: &c.To, Partition: at.Partition}, Key: strconv.AppendInt(nil, int64(at.Offset), 10)}, nil); err != nil {
			return err
		}
	}
	var offsets []kafka.TopicPartition
	for partition, offset := range next { // any order: all go into one request
		offsets = append(offsets, kafka.TopicPartition{Topic: &c.From, Partition: partition, Offset: offset})
	}
	group, err := k.GetConsumerGroupMetadata()
	if err == nil {
		err = p.SendOffsetsToTransaction(ctx, offsets, group)
	}
	if err == nil {
		err = p.CommitTransaction(ctx)
	}
	if err != nil {
		return fmt.Errorf("librdkafka: %w", errors.Join(err, p.AbortTransaction(context.WithoutCancel(ctx))))
	}
	return nil
}
