//go:build cgo

package e2e

import (
	"fmt"
	"strings"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

func init() { goMembers["confluent-kafka-go"] = confluentMember }

func confluentMember(brokers []string, topic, group string, options []string) error {
	settings := kafka.ConfigMap{"bootstrap.servers": strings.Join(brokers, ","), "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": false,
		"session.timeout.ms": int(groupSession.Milliseconds()), "heartbeat.interval.ms": int(groupSession.Milliseconds() / 10), "partition.assignment.strategy": "range"}
	if option(options, "protocol") == "consumer" {
		settings["group.protocol"] = "consumer"
		for _, key := range []string{"session.timeout.ms", "heartbeat.interval.ms", "partition.assignment.strategy"} {
			delete(settings, key)
		}
	}
	c, err := kafka.NewConsumer(&settings)
	if err != nil {
		return err
	}
	if pattern := option(options, "pattern"); pattern != "" {
		topic = pattern // librdkafka treats a name that starts with ^ as a pattern.
	}
	report := func(_ *kafka.Consumer, e kafka.Event) error {
		switch e := e.(type) {
		case kafka.AssignedPartitions:
			fmt.Println("assigned", len(e.Partitions))
		case kafka.RevokedPartitions:
			fmt.Println("revoked", len(e.Partitions))
		}
		return nil
	}
	if err := c.SubscribeTopics([]string{topic}, report); err != nil {
		return err
	}
	for n := 1; ; n++ {
		switch m := c.Poll(100).(type) {
		case *kafka.Message:
			printAction("read", m.TopicPartition.Partition, int64(m.TopicPartition.Offset))
			printAction("try", m.TopicPartition.Partition, int64(m.TopicPartition.Offset)+1)
			if n%20 != 0 {
				continue
			}
		case kafka.Error:
			fmt.Println("error:", m)
		}
		if all, err := c.Commit(); err == nil {
			for _, p := range all {
				if p.Error == nil && p.Offset >= 0 {
					printAction("committed", p.Partition, int64(p.Offset))
				}
			}
		}
	}
}
