package runtime

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// inSync reports whether a node sees itself in the ISR of a topic's only partition.
func inSync(n *Node, topic string) bool {
	t, ok := n.Image().Topic(topic)
	return ok && slices.Contains(t.Partitions[0].Isr, n.cfg.NodeID)
}

// TestReadyWhenInSync checks that a restarted node is not ready until its replicas are in sync, as a rolling restart
// requires.
func TestReadyWhenInSync(t *testing.T) {
	c := newNodes(t, 3)
	c.startAll(0, 1, 2)
	req := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.ReplicaAssignment = "orders",
		[]kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2, 3}}}
	topic.NumPartitions, topic.ReplicationFactor = -1, -1
	req.Version, req.TimeoutMillis, req.Topics = 7, 30000, append(req.Topics, topic)
	if resp, err := c.at(0, "PLAINTEXT").ask(req); err != nil ||
		resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode != 0 {
		t.Fatalf("%+v %v", resp, err)
	}
	eventually(t, "whole ISR", func() bool { return inSync(c.all[0], "orders") && inSync(c.all[2], "orders") })
	c.kill(2)
	if resp, err := c.at(0, "PLAINTEXT").ask(produceOf("orders", 0, 1, batchOf("x"))); err != nil ||
		resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("%+v %v", resp, err)
	}
	c.startAll(2)
	back := c.all[2]
	for list := back.Troubles(); len(list) > 0; list = back.Troubles() {
		if !strings.Contains(strings.Join(list, "\n"), "orders-0") {
			t.Fatalf("the node reports %q", list)
		}
		time.Sleep(time.Millisecond)
	}
	if !inSync(back, "orders") {
		t.Fatal("the node is ready, but not in sync")
	}
	eventually(t, "the leader sees both changes", func() bool { // The leader may see them after the other nodes.
		look, err := c.all[0].Inspect(t.Context())
		return err == nil && look.ISR.Shrinks > 0 && look.ISR.Expands > 0
	})
}

// TestCatchUp checks that a node's readiness waits only for replicas that the node can bring back in sync itself, and
// only during the initial catch-up after startup.
func TestCatchUp(t *testing.T) {
	cfg, err := config.ParseNode([]config.Entry{{Key: "node.id", Value: "3"}})
	if err != nil {
		t.Fatal(err)
	}
	topic, disk, lost := record.UUID{1}, record.UUID{8}, record.UUID{9}
	partition := func(leader record.NodeID, dir record.UUID, isr ...record.NodeID) *image.Image {
		img, err := image.Empty().Replay([]image.Record{
			&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest},
			&image.RegisterBrokerRecord{BrokerID: 3, LogDirs: []record.UUID{disk}},
			&image.TopicRecord{Name: "orders", ID: topic},
			&image.PartitionRecord{TopicID: topic, Replicas: []record.NodeID{1, 3}, Isr: isr, Leader: leader,
				Directories: []record.UUID{disk, dir}},
		}, image.At{Offset: 4})
		if err != nil {
			t.Fatal(err)
		}
		return img
	}
	for name, c := range map[string]struct {
		img   *image.Image
		waits bool
	}{
		"is catching up":        {partition(1, disk, 1), true},
		"it is in sync":         {partition(1, disk, 1, 3), false},
		"it leads":              {partition(3, disk, 3), false},
		"the others are down":   {partition(record.NoNode, disk, 1), false},
		"its disk is not there": {partition(1, lost, 1), false},
		"its disk was replaced": {partition(1, lost, 1), true},
	} { // any order: independent
		n := &Node{cfg: cfg}
		if name == "its disk is not there" {
			n.absent = []string{"/data"}
		}
		n.image.Store(c.img)
		if got := n.catchUpStatus(); (got != "") != c.waits || c.waits && !strings.Contains(got, "orders-0") {
			t.Errorf("%s: %q", name, got)
		}
		n.image.Store(partition(1, disk, 1)) // The replica falls behind later.
		if got := n.catchUpStatus(); (got != "") != c.waits {
			t.Errorf("%s, then falls behind: %q", name, got)
		}
	}
}

// TestStalledCatchUp checks that the node notices when none of its replicas makes progress.
func TestStalledCatchUp(t *testing.T) {
	a, b := stream.ID{Partition: 1}, stream.ID{Partition: 2}
	begin := time.Unix(1000, 0)
	var c catchUpProgress
	for _, step := range []struct {
		after time.Duration
		ends  map[stream.ID]record.Offset
		stuck bool
	}{
		{0, map[stream.ID]record.Offset{a: 5, b: 7}, false},
		{progressTimeout - 1, map[stream.ID]record.Offset{a: 5, b: 7}, false},
		{progressTimeout, map[stream.ID]record.Offset{a: 6, b: 7}, false}, // one advances
		{2*progressTimeout - 1, map[stream.ID]record.Offset{b: 7}, false}, // one is in sync
		{3*progressTimeout - 2, map[stream.ID]record.Offset{b: 7}, false}, // the other is stalled
		{3*progressTimeout - 1, map[stream.ID]record.Offset{b: 7}, true},
	} {
		if got := c.stuck(begin.Add(step.after), step.ends); got != step.stuck {
			t.Errorf("after %v: stuck is %t", step.after, got)
		}
	}
}
