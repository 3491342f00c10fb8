package controller

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// growingCluster is a controller with ID 1, with which brokers register one by one.
type growingCluster struct {
	*testing.T
	s   *State
	img *image.Image
}

func nodeWith(t *testing.T, settings ...string) *config.Node {
	t.Helper()
	var entries []config.Entry
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		entries = append(entries, config.Entry{Key: key, Value: value})
	}
	n, err := config.ParseNode(entries)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func newGrowingCluster(t *testing.T, isBroker bool, voters int, settings ...string) *growingCluster {
	c := &growingCluster{t, state(t), replay(t, image.Empty(), Bootstrap(nil, nil)[1:7])}
	c.s.Config = nodeWith(t, settings...)
	c.s.Config.Broker = isBroker
	for id := 2; id <= voters; id++ {
		c.s.Config.Quorum.Voters = append(c.s.Config.Quorum.Voters, config.Voter{ID: record.NodeID(id)})
	}
	return c
}

func (c *growingCluster) registration(id int, settings ...string) *kmsg.BrokerRegistrationRequest {
	n := nodeWith(c.T, append(settings, fmt.Sprint("node.id=", id))...)
	incarnation := record.UUID{9, byte(id)}
	if n.NodeID == c.s.Self {
		incarnation = c.s.Incarnation
	}
	return BrokerRegistration(n, c.s.ClusterID, incarnation, []record.UUID{{8, byte(id)}}, -1)
}

func (c *growingCluster) register(req *kmsg.BrokerRegistrationRequest) {
	c.Helper()
	c.s.Next = c.img.Offset() + 1
	records, resp := c.s.RegisterBroker(c.img, req)
	if resp.ErrorCode != 0 {
		c.Fatalf("broker %d cannot register: error %d", req.BrokerID, resp.ErrorCode)
	}
	c.img = replay(c.T, c.img, records)
	c.change(record.NodeID(req.BrokerID), image.BrokerRegistrationChangeRecord{Fenced: -1})
}

func (c *growingCluster) join(id int, settings ...string) {
	c.register(c.registration(id, settings...))
}

func (c *growingCluster) change(id record.NodeID, r image.BrokerRegistrationChangeRecord) {
	b, _ := c.img.Broker(id)
	r.BrokerID, r.BrokerEpoch = id, b.Epoch
	c.img = replay(c.T, c.img, []image.Record{&r})
}

// expect checks what the creation of a topic would lead to. A topic is described as "FACTOR/MIN_INSYNC_REPLICAS".
func (c *growingCluster) expect(t kmsg.CreateTopicsRequestTopic, want string) {
	c.Helper()
	s := *c.s
	s.Config = s.Config.At(c.img)
	_, resp := s.CreateTopics(c.img, create(t))
	got := fmt.Sprint(resp.Topics[0].ReplicationFactor, "/")
	for _, entry := range resp.Topics[0].Configs {
		if entry.Name == config.MinInsync {
			got += *entry.Value
		}
	}
	if s.AwaitsBrokers(c.img, create(t)) {
		got = "waits"
	} else if message := resp.Topics[0].ErrorMessage; message != nil {
		got = *message
	}
	if !strings.Contains(got, want) {
		c.Errorf("got %q, want %q", got, want)
	}
}

func (c *growingCluster) pass(ms int64) { c.s.Now += ms * 1_000_000 }

func TestDefaultFactorFollowsClusterSize(t *testing.T) {
	for size, want := range []string{"1/1", "2/1", "3/2", "3/2"} {
		c := newGrowingCluster(t, true, min(size+1, 3))
		for id := range size + 1 {
			c.join(id + 1)
		}
		c.expect(topic("t"), want)
	}
}

func TestStartingClusterIsNotSmaller(t *testing.T) {
	c := newGrowingCluster(t, true, 3)
	c.join(1)
	c.join(2)
	c.expect(topic("t"), "waits")
	c.expect(topic("t", func(t *kmsg.CreateTopicsRequestTopic) { t.ReplicationFactor = 2 }), "2/1")
	c.pass(largeFormingMs)
	c.expect(topic("t"), "broker 3 has not registered")
}

func TestDedicatedControllersWaitForBrokers(t *testing.T) {
	for voters, later := range map[int]string{1: "2/1", 3: "still forming"} { // any order: independent
		c := newGrowingCluster(t, false, voters)
		c.join(4)
		c.pass(formingMs - 1)
		c.join(5)
		c.pass(formingMs - 1)
		c.expect(topic("t"), "waits")
		c.pass(1)
		c.expect(topic("t"), later)
		c.pass(largeFormingMs)
		c.expect(topic("t"), "2/1")
	}
}

func TestStoppedBrokerStillCounts(t *testing.T) {
	c := newGrowingCluster(t, true, 3)
	for id := range 3 {
		c.join(id + 1)
	}
	c.change(3, image.BrokerRegistrationChangeRecord{InControlledShutdown: 1})
	c.expect(topic("t"), "waits")
	c.change(3, image.BrokerRegistrationChangeRecord{Fenced: 1})
	c.expect(topic("t"), "3/2")
}

func TestStatedReplicationWins(t *testing.T) {
	c := newGrowingCluster(t, false, 1)
	c.join(2)
	c.join(3)
	c.join(4, "min.insync.replicas=1")
	c.expect(topic("t"), "3/1")
	c.join(5, "default.replication.factor=2", "min.insync.replicas=2")
	c.expect(topic("t"), "2/1")
}

func TestInternalTopicFitsCluster(t *testing.T) {
	c := newGrowingCluster(t, true, 2, "default.replication.factor=1")
	c.join(1)
	c.join(2)
	for isDefault, want := range map[bool]string{true: "2/1", false: "2/2"} { // any order: independent
		c.expect(topic("t", set(config.MinInsync, "2"), func(t *kmsg.CreateTopicsRequestTopic) {
			t.ReplicationFactor = 3
			FitToCluster(t, isDefault)
		}), want)
	}
}

// A broker of Apache Kafka would commit with one replica, while the controller still counted on the ELR.
func TestForeignBrokerFixesMinInsync(t *testing.T) {
	c := newGrowingCluster(t, true, 3)
	for id := range 3 {
		c.join(id + 1)
	}
	c.img = replay(t, c.img, []image.Record{&image.TopicRecord{Name: "old", ID: record.UUID{7}},
		&image.PartitionRecord{TopicID: record.UUID{7}, Replicas: []record.NodeID{1, 2, 3}, Leader: 1,
			Isr: []record.NodeID{1}, Elr: []record.NodeID{2}}})
	req := c.registration(4)
	for i := range req.Features {
		req.Features[i].Name = strings.TrimPrefix(req.Features[i].Name, image.DeletionMarker)
	}
	c.register(req)
	c.expect(topic("t"), "3/1")
	if old, _ := c.img.Topic("old"); len(old.Partitions[0].Elr) > 0 {
		t.Errorf("the ELR is still %v", old.Partitions[0].Elr)
	}
}
