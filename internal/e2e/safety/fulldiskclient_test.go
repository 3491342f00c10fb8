//go:build linux

package safety

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fillableCluster is a cluster in which every node has a disk that a test can fill.
type fillableCluster struct {
	*cluster
	disks map[int]*fillableDisk
	admin *kadm.Client
}

// newFillableCluster gives each node of c a fillable disk. It sets very long session and replica lag timeouts, so that
// only a full disk can cause a leader or ISR change.
func newFillableCluster(c *cluster) *fillableCluster {
	f := &fillableCluster{cluster: c, disks: map[int]*fillableDisk{}}
	for id, n := range c.nodes {
		f.disks[id] = n.mountFillable()
		n.Data = f.disks[id].path + "/data"
		n.set("broker.session.timeout.ms=600000", "replica.lag.time.max.ms=600000", "replica.fetch.backoff.ms=100",
			"leader.imbalance.check.interval.seconds=1", "group.initial.rebalance.delay.ms=0",
			"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
	}
	f.admin = kadm.NewClient(c.client())
	c.t.Cleanup(f.admin.Close)
	return f
}

func (c *fillableCluster) startAll() {
	c.t.Helper()
	c.start(c.ids()...)
	c.awaitReady(c.ids()...)
}

func (c *cluster) must(what string, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%s: %v", what, err)
	}
}

func (c *fillableCluster) timeoutContext() context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), hangTimeout)
	c.t.Cleanup(cancel)
	return ctx
}

// awaitFull waits until a node has logged that its disk is full. The node must not exit.
func (c *fillableCluster) awaitFull(id int) {
	c.t.Helper()
	n := c.nodes[id]
	eventually(c.t, n.Name+" logs disk-full", func() bool {
		if !n.Running() {
			c.t.Fatalf("%s has exited", n.Name)
		}
		return strings.Contains(n.log(), "disk-full")
	})
}

// awaitLeader waits until all brokers see this leader for partition 0.
func (c *cluster) awaitLeader(topic string, leader int32) {
	c.t.Helper()
	for _, id := range c.brokers {
		eventually(c.t, fmt.Sprintf("broker %d sees %d as the leader of %s", id, leader, topic), func() bool {
			p, ok := c.nodes[id].partition(topic)
			return ok && p.Leader == leader
		})
	}
}

// reassign starts a reassignment of partition 0 to the given replicas.
func (c *fillableCluster) reassign(topic string, replicas ...int32) error {
	c.t.Helper()
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(topic, 0, replicas)
	resp, err := c.admin.AlterPartitionAssignments(c.timeoutContext(), req)
	c.must("reassign "+topic, err)
	return resp[topic][0].Err
}

// quorumLeader returns the active controller, or -1.
func (c *cluster) quorumLeader() int {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	if resp, err := c.nodes[c.brokers[0]].request(req); err == nil {
		topics := resp.(*kmsg.DescribeQuorumResponse).Topics
		if len(topics) > 0 && topics[0].Partitions[0].ErrorCode == 0 {
			return int(topics[0].Partitions[0].LeaderID)
		}
	}
	return -1
}

// awaitRejected produces until a request is rejected with the given error. Earlier requests may succeed, because the
// leader learns that a follower's disk is full only after the next heartbeat.
func (c *fillableCluster) awaitRejected(topic string, want *kerr.Error) {
	c.t.Helper()
	client := c.client(kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
	defer client.Close()
	eventually(c.t, fmt.Sprintf("a write to %s is rejected with %s", topic, want.Message), func() bool {
		record := &kgo.Record{Topic: topic, Value: []byte("probe")}
		return errors.Is(client.ProduceSync(c.timeoutContext(), record).FirstErr(), want)
	})
}

// expectNextRecord joins a group, reads the next record and commits its offset.
func (c *fillableCluster) expectNextRecord(group, topic, want string) {
	c.t.Helper()
	client := c.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	got := client.PollRecords(c.timeoutContext(), 1).Records()
	if len(got) != 1 || string(got[0].Value) != want {
		c.t.Fatalf("group %s got %v from %s, want %q", group, got, topic, want)
	}
	c.must("commit of group "+group, client.CommitRecords(c.timeoutContext(), got...))
}

// beginTransaction writes a value in a transaction, and returns the function that commits it.
func (c *fillableCluster) beginTransaction(topic, value string) (commit func()) {
	c.t.Helper()
	client := c.client(kgo.TransactionalID(value), kgo.TransactionTimeout(5*hangTimeout), kgo.UnknownTopicRetries(-1))
	c.t.Cleanup(client.Close)
	c.must("begin", client.BeginTransaction())
	record := &kgo.Record{Topic: topic, Value: []byte(value)}
	c.must("produce in a transaction", client.ProduceSync(c.timeoutContext(), record).FirstErr())
	return func() {
		c.t.Helper()
		c.must("commit of transaction "+value, client.EndTransaction(c.timeoutContext(), kgo.TryCommit))
	}
}

// createAutoAssignedTopic creates a topic with six partitions and lets the controller place them. It returns the
// brokers that have a replica, and the brokers that have an in-sync replica.
func (c *fillableCluster) createAutoAssignedTopic(topic string, factor int16) (replicas, inSync []int32) {
	c.t.Helper()
	_, err := c.admin.CreateTopic(c.timeoutContext(), 6, factor, nil, topic)
	c.must("create "+topic, err)
	var detail kadm.TopicDetail
	eventually(c.t, topic+" is listed", func() bool {
		topics, _ := c.admin.ListTopics(c.timeoutContext(), topic)
		detail = topics[topic]
		return len(detail.Partitions) == 6
	})
	for _, p := range detail.Partitions {
		replicas, inSync = append(replicas, p.Replicas...), append(inSync, p.ISR...)
	}
	slices.Sort(replicas)
	slices.Sort(inSync)
	return slices.Compact(replicas), slices.Compact(inSync)
}
