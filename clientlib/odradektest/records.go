package odradektest

import (
	"context"

	"odradek/clientlib"
	"odradek/clientlib/odradektest/internal/rig"
)

// The methods in this file bypass the fault rules: no rule affects or counts their requests.

// Message is a record of a topic.
type Message = rig.Record

// AnyPartition makes Send select the partition by key. Use it as the Partition of a Message.
const AnyPartition = -1

// CreateTopic creates a topic. Each config has the form "cleanup.policy=compact".
func (k *Broker) CreateTopic(name string, partitions int, configs ...string) {
	k.t.Helper()
	k.do("CreateTopic", func(ctx context.Context) error {
		o, err := applyOptions([]Option{Topic(name, partitions, configs...)})
		if err != nil {
			return err
		}
		return k.c.CreateTopics(ctx, o.Topics...)
	})
}

// Records returns the records that a read_committed consumer would get now, sorted by partition and offset. A topic
// that does not exist has no records.
func (k *Broker) Records(topic string) []Message {
	k.t.Helper()
	return k.WaitRecords(topic, 0)
}

// WaitRecords is like Records, but first waits until there are at least n records.
func (k *Broker) WaitRecords(topic string, n int) (all []Message) {
	k.t.Helper()
	k.do("Records", func(ctx context.Context) (err error) {
		all, err = k.c.Records(ctx, topic, n)
		return err
	})
	return all
}

// Send writes each record to its Partition, and creates the topic if necessary. A record without a Partition goes to
// partition 0. To partition by key, use Produce.
func (k *Broker) Send(topic string, records ...Message) {
	k.t.Helper()
	k.do("Send", func(ctx context.Context) error { return k.c.Send(ctx, topic, records...) })
}

// Produce stores messages as a producer would: the key selects the partition unless a message sets
// Partition. It creates missing topics.
func (k *Broker) Produce(messages ...clientlib.Message) {
	k.t.Helper()
	var topics []string
	records := map[string][]Message{}
	for _, m := range messages {
		r := Message{Partition: AnyPartition, Timestamp: m.Timestamp, Key: m.Key, Value: m.Value, Headers: m.Headers}
		if m.Partition != nil {
			r.Partition = *m.Partition
		}
		if records[m.Topic] == nil {
			topics = append(topics, m.Topic)
		}
		records[m.Topic] = append(records[m.Topic], r)
	}
	for _, topic := range topics {
		k.do("Produce", func(ctx context.Context) error { return k.c.Send(ctx, topic, records[topic]...) })
	}
}

// Committed returns the offset that a group has committed for a partition, or -1 if there is none. For a share group,
// it returns the start offset: all records below it are finished.
func (k *Broker) Committed(group, topic string, partition int) (offset int64) {
	k.t.Helper()
	k.do("Committed", func(ctx context.Context) (err error) {
		offset, err = k.c.Committed(ctx, group, topic, int32(partition))
		return err
	})
	return offset
}

// Leader returns the leader of a partition, or -1 if there is none.
func (k *Broker) Leader(topic string, partition int) int {
	k.t.Helper()
	var node int32
	k.do("Leader", func(ctx context.Context) (err error) {
		node, err = k.c.Leader(ctx, topic, int32(partition))
		return err
	})
	return int(node)
}

// ConfigureGroup sets group configs, each written as key=value. The group does not have to exist. A share
// group needs share.auto.offset.reset=earliest to receive the records from before its first fetch.
func (k *Broker) ConfigureGroup(group string, configs ...string) {
	k.t.Helper()
	k.do("ConfigureGroup", func(ctx context.Context) error {
		pairs, err := rig.Pairs(configs)
		if err != nil {
			return err
		}
		return k.c.ConfigureGroup(ctx, group, pairs)
	})
}
