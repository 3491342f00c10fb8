package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// Topic is one to be made.
type Topic struct {
	Name       string
	Partitions int32 // 0: the broker's num.partitions
	Configs    map[string]string
}

// Record is one of a topic. To send one, Partition may be -1: the key chooses it then.
type Record struct {
	Partition  int32
	Offset     int64
	Timestamp  time.Time
	Key, Value []byte
	Headers    []clientlib.Header
}

// ask runs something with a client of the rig's own. It comes by the brokers' listener, where no
// rule strikes; and it is new, so it knows nothing of the past.
func (c *Cluster) ask(do func(*clientlib.Client) error) error {
	cfg := clientlib.Config{Bootstrap: c.options.Elsewhere, ClientID: "odradektest", Timeout: Patience,
		Connection: clientlib.ConnectionConfig{RetryBackoff: time.Millisecond,
			RetryBackoffMax: 20 * time.Millisecond}}
	if cfg.Bootstrap == "" {
		var all []string
		for _, n := range c.brokers() {
			if n.runs.Load() != nil && !c.network.isCut(n.id, Controller) {
				all = append(all, address(n.id, brokersPort))
			}
		}
		if len(all) == 0 {
			return errors.New("no broker is running: start one first")
		}
		cfg.Bootstrap = strings.Join(all, ",")
		cfg.Dial = func(ctx context.Context, to string) (net.Conn, error) { return c.network.dial(ctx, outside, to) }
	}
	client, err := clientlib.New(cfg)
	if err != nil {
		return err
	}
	defer client.Close()
	return do(client)
}

// CreateTopics returns when the topics take records.
func (c *Cluster) CreateTopics(ctx context.Context, topics ...Topic) error {
	if len(topics) == 0 {
		return nil
	}
	// By name: tests that wait for one another's topics elsewhere must not do so in a circle.
	topics = slices.SortedFunc(slices.Values(topics), func(a, b Topic) int { return cmp.Compare(a.Name, b.Name) })
	return c.ask(func(client *clientlib.Client) error {
		for _, t := range topics {
			if err := c.create(ctx, client.Admin(), t); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *Cluster) create(ctx context.Context, admin *clientlib.Admin, t Topic) error {
	if t.Partitions < 0 {
		return fmt.Errorf("invalid partition count for topic %s: got %d, expected 1 or more", t.Name, t.Partitions)
	}
	want := clientlib.NewTopic{Name: t.Name, Partitions: t.Partitions}
	for _, key := range slices.Sorted(maps.Keys(t.Configs)) {
		want.Configs = append(want.Configs, clientlib.ConfigValue{Name: key, Value: t.Configs[key]})
	}
	if c.options.Elsewhere != "" {
		return c.createElsewhere(ctx, admin, want)
	}
	serving := 0
	for _, n := range c.brokers() {
		if n.serving() != nil {
			serving++
		}
	}
	if _, set := c.options.Settings["default.replication.factor"]; !set {
		want.ReplicationFactor = int16(min(serving, replicasMax))
	}
	if _, err := admin.CreateTopics(ctx, false, want); err != nil {
		return err
	}
	if err := c.agree(ctx, func(img *image.Image) string {
		if _, ok := img.Topic(t.Name); !ok {
			return "some nodes do not yet have metadata for topic " + t.Name
		}
		return ""
	}); err != nil {
		return err
	}
	_, err := bounds(ctx, admin, t.Name, clientlib.OffsetLatest) // its leaders answer
	return err
}

// createElsewhere makes a topic on a broker that others use too. One of that name may be another
// test's, which ends soon, or somebody's data: it is waited for, and never deleted.
func (c *Cluster) createElsewhere(ctx context.Context, admin *clientlib.Admin, want clientlib.NewTopic) error {
	for {
		_, err := admin.CreateTopics(ctx, false, want)
		if err == nil {
			break
		}
		if clientlib.Code(err) != errcode.TopicAlreadyExists {
			return err
		}
		select {
		case <-time.After(time.Second / 4):
		case <-ctx.Done():
			return fmt.Errorf("topic %s already exists on %s: delete it if it is no longer needed",
				want.Name, c.options.Elsewhere)
		}
	}
	c.mu.Lock()
	c.made = append(c.made, want.Name)
	c.mu.Unlock()
	return await(ctx, func() string {
		if ends, err := bounds(ctx, admin, want.Name, clientlib.OffsetLatest); len(ends) == 0 {
			return fmt.Sprintf("topic %s has no partition leaders yet (%v)", want.Name, err)
		}
		return ""
	})
}

func (c *Cluster) deleteMade() error {
	c.mu.Lock()
	made := c.made
	c.made = nil
	c.mu.Unlock()
	if len(made) == 0 {
		return nil
	}
	return c.ask(func(client *clientlib.Client) error {
		_, err := client.Admin().DeleteTopics(context.Background(), made...)
		if clientlib.Code(err) == errcode.UnknownTopicOrPartition { // the test has done it
			return nil
		}
		return err
	})
}

// bounds returns an offset of each partition of a topic, as readers of committed records see it. A
// topic that is not there has none.
func bounds(ctx context.Context, admin *clientlib.Admin, topic string, spec clientlib.OffsetSpec) ([]int64, error) {
	found, err := admin.Topics(ctx, topic)
	if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var all []clientlib.TopicPartition
	for _, p := range found[0].Partitions {
		all = append(all, clientlib.TopicPartition{Topic: topic, Partition: p.Partition})
	}
	listed, err := admin.Offsets(ctx, spec, true, all...)
	if err != nil {
		return nil, err
	}
	offsets := make([]int64, len(all))
	for _, l := range listed {
		offsets[l.Partition] = l.Offset
	}
	return offsets, nil
}

// Records returns the committed records of a topic by partition and offset, once they are so many.
func (c *Cluster) Records(ctx context.Context, topic string, least int) (all []Record, err error) {
	late := await(ctx, func() string {
		have := len(all)
		err = c.ask(func(client *clientlib.Client) (err error) {
			all, err = read(ctx, client, topic)
			return err
		})
		if err == nil {
			have = len(all)
		}
		if have < least && (err == nil || ctx.Err() != nil) {
			return fmt.Sprintf("topic %s has %d records, expected %d", topic, have, least)
		}
		return ""
	})
	return all, cmp.Or(late, err)
}

func read(ctx context.Context, client *clientlib.Client, topic string) (all []Record, err error) {
	starts, err := bounds(ctx, client.Admin(), topic, clientlib.OffsetEarliest)
	if err != nil {
		return nil, err
	}
	ends, err := bounds(ctx, client.Admin(), topic, clientlib.OffsetLatest)
	if err != nil {
		return nil, err
	}
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{ReadCommitted: true, NoSessions: true, MaxWait: -1,
		Reset: proto.ResetEarliest})
	if err != nil {
		return nil, err
	}
	for p := range int32(min(len(starts), len(ends))) {
		if starts[p] < ends[p] {
			consumer.Assign(topic, p, proto.At(record.Offset(starts[p])))
		}
		for at := starts[p]; at < ends[p]; at, _, _ = consumer.Position(topic, p) {
			got, err := consumer.PollPartition(ctx)
			if err != nil {
				return nil, err
			}
			for _, r := range got.Records {
				all = append(all, Record{r.Partition, r.Offset, r.Timestamp, r.Key, r.Value, r.Headers})
			}
		}
		consumer.Unassign(topic, p)
	}
	return all, nil
}

// MaxSendBytes limits the size of a record in Send. It is the default of socket.request.max.bytes, so
// that in practice the topic's max.message.bytes decides.
const MaxSendBytes = 100 << 20

// Send returns when the records are in a topic, which is made if it is missing. Those without a
// timestamp get the nodes' time.
func (c *Cluster) Send(ctx context.Context, topic string, records ...Record) error {
	return c.ask(func(client *clientlib.Client) error {
		if err := c.prepare(ctx, client.Admin(), topic, records); err != nil {
			return err
		}
		producer, err := client.NewProducer(clientlib.ProducerConfig{MaxRequestSize: MaxSendBytes,
			BufferMemory: 2 * MaxSendBytes, BatchSize: batchSize(ctx, client.Admin(), topic)})
		if err != nil {
			return err
		}
		errs := make(chan error, len(records))
		for _, r := range records {
			if r.Timestamp.IsZero() {
				r.Timestamp = time.Now().Add(time.Duration(c.ahead.Load()))
			}
			out := &clientlib.Message{Topic: topic, Key: r.Key, Value: r.Value,
				Headers: r.Headers, Timestamp: r.Timestamp}
			if r.Partition >= 0 {
				out.Partition = &r.Partition
			}
			if err := producer.Produce(ctx, out, func(_ clientlib.Sent, err error) { errs <- err }); err != nil {
				return err
			}
		}
		err = producer.Flush(ctx)
		for i := 0; err == nil && i < len(records); i++ {
			err = <-errs
		}
		return err
	})
}

// batchSize returns a batch size that the topic's max.message.bytes allows, so that the broker never
// rejects valid records because they share a batch.
func batchSize(ctx context.Context, admin *clientlib.Admin, topic string) int {
	const key, usual = "max.message.bytes", 16 << 10
	values, _ := admin.TopicValues(ctx, []string{topic}, key) // without it, the usual size applies
	if limit, err := strconv.Atoi(values[topic][key]); err == nil {
		return min(max(limit/2, 1), usual)
	}
	return usual
}

// prepare sees to it that records have their topic. A producer would wait for it, or for a
// partition.
func (c *Cluster) prepare(ctx context.Context, admin *clientlib.Admin, topic string, records []Record) error {
	if _, err := admin.Topics(ctx, topic); clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		if err := c.create(ctx, admin, Topic{Name: topic}); err != nil &&
			clientlib.Code(err) != errcode.TopicAlreadyExists {
			return err
		}
	}
	highest := int32(0)
	for i := range records {
		highest = max(highest, records[i].Partition)
	}
	_, err := describe(ctx, admin, topic, highest)
	return err
}
