package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
)

// topic is a topic to be made, and who writes to it.
type topic struct {
	name       string
	partitions int32
	configs    []clientlib.ConfigValue
	producer   clientlib.ProducerConfig
	records    int // of each partition
}

// config reads key=value words.
func config(text string) (out []clientlib.ConfigValue) {
	for _, word := range strings.Fields(text) {
		key, value, _ := strings.Cut(word, "=")
		out = append(out, clientlib.ConfigValue{Name: key, Value: value})
	}
	return out
}

// topics are of every kind that stores something else. The small segments of two of them make many files.
func topics() []topic {
	every := "retention.ms=-1 "
	return []topic{
		{name: "plain", partitions: 3, records: 300},
		{name: "gzip", partitions: 1, configs: config(every + "segment.bytes=20000"),
			producer: clientlib.ProducerConfig{Compression: record.CodecGzip}, records: 2000},
		{name: "snappy", partitions: 1, configs: config(every),
			producer: clientlib.ProducerConfig{Compression: record.CodecSnappy}, records: 500},
		{name: "lz4", partitions: 1, configs: config(every),
			producer: clientlib.ProducerConfig{Compression: record.CodecLZ4}, records: 500},
		{name: "zstd", partitions: 1, configs: config(every + "segment.bytes=20000 index.interval.bytes=100"),
			producer: clientlib.ProducerConfig{Compression: record.CodecZstd}, records: 2000},
		{name: "broker-gzip", partitions: 1, configs: config(every + "compression.type=gzip"), records: 100},
		{name: "configured", partitions: 2, configs: config("cleanup.policy=delete min.cleanable.dirty.ratio=0.9"), records: 100},
		{name: "append-time", partitions: 1, configs: config("message.timestamp.type=LogAppendTime"), records: 50},
		{name: "relaxed", partitions: 2, configs: config("flush.messages=10000 flush.ms=1000"), records: 200},
		{name: "not-idempotent", partitions: 1, producer: clientlib.ProducerConfig{NotIdempotent: true}, records: 100},
		{name: "acks-1", partitions: 1, producer: clientlib.ProducerConfig{Acks: proto.AcksLeader}, records: 100},
		{name: "trimmed", partitions: 1, records: 100},
		{name: "grown", partitions: 1, records: 20},
		{name: "empty", partitions: 2, configs: config("max.message.bytes=2000000 min.insync.replicas=1")},
		{name: "deleted", partitions: 1, records: 20},
		{name: "odd_name.with-" + strings.Repeat("x", 200), partitions: 1, records: 5},
	}
}

// internal are the coordinators' topics. A client that asks for them has them made, as the released broker makes them.
var internal = []string{"__consumer_offsets", "__transaction_state"}

// fill makes everything.
func fill(ctx context.Context, c *clientlib.Client, connect func() (*clientlib.Client, error), replicas int16) error {
	var wanted []clientlib.NewTopic
	for _, t := range topics() {
		wanted = append(wanted, clientlib.NewTopic{Name: t.name, Partitions: t.partitions, ReplicationFactor: replicas, Configs: t.configs})
	}
	if _, err := c.Admin().CreateTopics(ctx, false, wanted...); err != nil {
		// Later nodes take small segments for tests only, under a key that earlier ones do not know.
		var again []clientlib.NewTopic
		for _, t := range wanted {
			if i := slices.IndexFunc(t.Configs, func(c clientlib.ConfigValue) bool { return c.Name == "segment.bytes" }); i >= 0 {
				t.Configs[i].Name = "internal.segment.bytes"
				again = append(again, t)
			}
		}
		if _, late := c.Admin().CreateTopics(ctx, false, again...); late != nil {
			return errors.Join(err, late)
		}
	}
	for _, t := range topics() {
		if err := produce(ctx, connect, &t); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}
	if err := askForInternal(ctx, c); err != nil {
		return err
	}
	return change(ctx, c)
}

// produce writes the records of a topic: keys, values and headers of every kind.
func produce(ctx context.Context, connect func() (*clientlib.Client, error), t *topic) error {
	c, err := connect()
	if err != nil {
		return err
	}
	defer c.Close()
	p, err := c.NewProducer(t.producer)
	if err != nil {
		return err
	}
	began := time.Now().Add(-time.Hour).Truncate(time.Millisecond)
	var failed error
	done := func(_ clientlib.Sent, err error) { failed = errors.Join(failed, err) }
	for i := range t.records {
		for partition := range t.partitions {
			r := &clientlib.Message{Topic: t.name, Partition: new(partition),
				Timestamp: began.Add(time.Duration(i) * time.Second),
				Key:       fmt.Appendf(nil, "key %d", i%17), Value: fmt.Appendf(nil, "%s %d of %d: Grüße, 世界 %s", t.name, i, partition, strings.Repeat("spool ", i%9))}
			switch i % 10 {
			case 3:
				r.Key = nil
			case 5:
				r.Headers = []clientlib.Header{{Key: "trace", Value: []byte{0, 1, 255}}, {Key: "none"}, {Key: "trace", Value: []byte{}}}
			case 7:
				r.Value = nil
			case 8:
				r.Value = []byte{}
			}
			if err := p.Produce(ctx, r, done); err != nil {
				return err
			}
		}
	}
	if err := p.Flush(ctx); err != nil {
		return err
	}
	return failed
}

// askForInternal has the broker make its topics of its own accord, and puts something into them if it lets clients write there.
func askForInternal(ctx context.Context, c *clientlib.Client) error {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = true
	for _, name := range internal {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	if _, err := c.Do(ctx, clientlib.Operation{Request: req, Target: proto.Any()}); err != nil {
		return err
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		return err
	}
	for _, name := range internal {
		short, cancel := context.WithTimeout(ctx, 5*time.Second)
		_, err := p.ProduceWait(short, &clientlib.Message{Topic: name, Partition: new(int32(0)), Key: []byte("key"),
			Value: bytes.Repeat([]byte("v"), 100)})
		cancel()
		if err != nil {
			fmt.Printf("cannot produce to %s: %v", name, err)
		}
	}
	return nil
}

// change does what is done to a cluster later: configurations, more partitions, deletions.
func change(ctx context.Context, c *clientlib.Client) error {
	a := c.Admin()
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	set := func(name, value string) clientlib.ConfigChange {
		return clientlib.ConfigChange{Name: name, Value: value}
	}
	first := clientlib.BrokerResource(cluster.Brokers[0].ID)
	for _, err := range []error{
		a.AlterConfigs(ctx, clientlib.TopicResource("plain"), false, set("retention.ms", "1234567890"), set("max.message.bytes", "1500000")),
		a.AlterConfigs(ctx, clientlib.TopicResource("configured"), false, clientlib.ConfigChange{Name: "min.cleanable.dirty.ratio", Op: clientlib.ConfigDelete}),
		a.AlterConfigs(ctx, clientlib.EveryBroker(), false, set("log.retention.ms", "987654321"), set("message.max.bytes", "1100000")),
		a.AlterConfigs(ctx, first, false, set("log.segment.bytes", "104857600")),
		a.CreatePartitions(ctx, "grown", 4),
	} {
		if err != nil {
			return err
		}
	}
	if _, err := a.DeleteRecords(ctx, clientlib.DeleteTo{TopicPartition: clientlib.TopicPartition{Topic: "trimmed"}, Offset: 42}); err != nil {
		return err
	}
	_, err = a.DeleteTopics(ctx, "deleted")
	return err
}

// more goes on in every topic but the internal ones.
func more(ctx context.Context, c *clientlib.Client, round string) error {
	all, err := c.Admin().Topics(ctx)
	if err != nil {
		return err
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{Compression: record.CodecLZ4})
	if err != nil {
		return err
	}
	var failed error
	done := func(_ clientlib.Sent, err error) { failed = errors.Join(failed, err) }
	for i := range all {
		if strings.HasPrefix(all[i].Name, "__") {
			continue
		}
		for _, partition := range all[i].Partitions {
			for n := range 3 {
				r := &clientlib.Message{Topic: all[i].Name, Partition: new(partition.Partition), Key: []byte(round),
					Value: fmt.Appendf(nil, "%s %d", round, n)}
				if err := p.Produce(ctx, r, done); err != nil {
					return err
				}
			}
		}
	}
	if err := p.Flush(ctx); err != nil {
		return err
	}
	return failed
}

// await waits until every replica of every partition is in sync.
func await(ctx context.Context, c *clientlib.Client) error {
	for {
		all, err := c.Admin().Topics(ctx)
		if err != nil {
			return err
		}
		behind := ""
		for i := range all {
			for _, p := range all[i].Partitions {
				if !p.Healthy() {
					behind = fmt.Sprintf("%s %d: leader %d, in sync %v of %v", all[i].Name, p.Partition, p.Leader, p.ISR, p.Replicas)
				}
			}
		}
		if behind == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", behind, ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
}
