package runtime

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/trouble"
)

// fillTopic creates a topic with one replica and LogAppendTime, writes five batches, and returns the last timestamp.
func fillTopic(t *testing.T, c *client, name string, broker int32, key, value string) time.Time {
	t.Helper()
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{broker}}},
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: key, Value: &value},
			{Name: "message.timestamp.type", Value: new("LogAppendTime")},
			{Name: "internal.segment.bytes", Value: new("100")}}}}}
	if resp, err := c.ask(req); err != nil || resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode != 0 {
		t.Fatalf("%+v %v", resp, err)
	}
	var result kmsg.ProduceResponseTopicPartition
	eventually(t, "five batches in "+name, func() bool {
		resp, err := c.ask(produceOf(name, 0, -1, batchOf("x")))
		if err != nil {
			t.Fatal(err)
		}
		result = resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		return result.ErrorCode == 0 && result.BaseOffset >= 4
	})
	return time.UnixMilli(result.LogAppendTime)
}

// earliestOffset returns the log start offset of a topic's first partition, or -1 after an error.
func earliestOffset(t *testing.T, c *client, topic string) int64 {
	t.Helper()
	resp, err := c.ask(&kmsg.ListOffsetsRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
		Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -2}}}}})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset
}

func reportsClock(n *Node, text string) bool {
	return slices.ContainsFunc(n.Assess(), func(t trouble.Trouble) bool { return strings.Contains(t.Text, text) })
}

func TestWrongClockPausesDeletionByTime(t *testing.T) {
	const day = 24 * time.Hour
	const right = day // a test can only advance a clock
	for text, ahead := range map[string]time.Duration{"node 1 is 8 days ahead of": right + 8*day,
		"node 1 is 3 hours behind": right - 3*time.Hour} {
		t.Run(text, func(t *testing.T) {
			t.Parallel()
			const often = "log.retention.check.interval.ms=10"
			c := newNodes(t, 3)
			c.more = map[int]string{0: often, 1: often}
			c.ahead = map[int]time.Duration{0: ahead, 1: right, 2: right}
			c.startAll(0, 1, 2)
			eventually(t, "the health problem", func() bool { return reportsClock(c.all[0], text) })

			wrong, healthy := c.at(0, "PLAINTEXT"), c.at(1, "PLAINTEXT")
			at := fillTopic(t, wrong, "by-time", 1, "retention.ms", "1")
			if (time.Until(at) - right).Abs() > time.Minute {
				t.Errorf("the broker assigned the timestamp %v", at)
			}
			fillTopic(t, healthy, "healthy", 2, "retention.ms", "1")
			fillTopic(t, wrong, "by-size", 1, "retention.bytes", "100")
			eventually(t, "retention on node 2", func() bool { return earliestOffset(t, healthy, "healthy") > 0 })
			eventually(t, "retention by size", func() bool { return earliestOffset(t, wrong, "by-size") > 0 })
			if start := earliestOffset(t, wrong, "by-time"); start != 0 {
				t.Errorf("the node with the wrong clock has moved the log start to %d", start)
			}

			c.kill(0)
			c.ahead[0] = right
			c.startAll(0)
			corrected := c.at(0, "PLAINTEXT")
			eventually(t, "retention by time", func() bool { return earliestOffset(t, corrected, "by-time") > 0 })
			if reportsClock(c.all[0], "clock") {
				t.Errorf("the node still reports %v", c.all[0].Assess())
			}
		})
	}
}
