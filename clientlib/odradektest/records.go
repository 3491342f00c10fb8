package odradektest

import (
	"context"

	"odradek/clientlib"
	"odradek/clientlib/odradektest/internal/rig"
)

// What is here goes past the rules: none strikes it, and none counts it.

// Message is a record of a topic.
type Message = rig.Record

// AnyPartition, as the Partition of a Message that is sent, leaves the choice to its key.
const AnyPartition = -1

// CreateTopic makes a topic. configs are such as "cleanup.policy=compact".
func (k *Broker) CreateTopic(name string, partitions int, configs ...string) {
	k.t.Helper()
	k.do("CreateTopic", func(ctx context.Context) error {
		o, err := gather([]Option{Topic(name, partitions, configs...)})
		if err != nil {
			return err
		}
		return k.c.CreateTopics(ctx, o.Topics...)
	})
}

// Records returns what a topic holds now, by partition and offset, as a reader with read_committed
// sees it. A topic that is not there holds nothing.
func (k *Broker) Records(topic string) []Message {
	k.t.Helper()
	return k.WaitRecords(topic, 0)
}

// WaitRecords is Records, once there are at least n.
func (k *Broker) WaitRecords(topic string, n int) (all []Message) {
	k.t.Helper()
	k.do("Records", func(ctx context.Context) (err error) {
		all, err = k.c.Records(ctx, topic, n)
		return err
	})
	return all
}

// Send puts records into a topic, each into its Partition. A topic that is missing is made.
// A record without a Partition goes to partition 0; to partition by key, use Produce.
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

// Committed returns the offset that a group has committed for a partition; -1: none.
// For a share group, it returns the start offset: all records below it are finished.
func (k *Broker) Committed(group, topic string, partition int) (offset int64) {
	k.t.Helper()
	k.do("Committed", func(ctx context.Context) (err error) {
		offset, err = k.c.Committed(ctx, group, topic, int32(partition))
		return err
	})
	return offset
}

// Leader returns the broker that leads a partition; -1: none does.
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
