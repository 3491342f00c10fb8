//go:build linux

package safety

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testkit/need"
)

// atEachFillLevel runs a test twice: with free disk space below the node's threshold, and with no free space.
func atEachFillLevel(t *testing.T, test func(t *testing.T, freeBytesLeft int64)) {
	t.Parallel()
	for name, freeBytesLeft := range map[string]int64{"8 MiB free": 8 << 20, "ENOSPC": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, freeBytesLeft)
		})
	}
}

func startThreeFillable(t *testing.T) *fillableCluster {
	all := []int{1, 2, 3}
	c := newFillableCluster(newCluster(t, layout{controllers: all, brokers: all, settings: []string{
		"min.insync.replicas=2", "controller.quorum.fetch.timeout.ms=5000"}}))
	c.startAll()
	return c
}

// oneFullDiskCluster is a three-node cluster in which the test fills the disk of one node. That node is the active
// controller, a partition leader, a follower, the only replica of a partition, a group coordinator and a transaction
// coordinator. The field full is its ID, and a and b are the IDs of the other nodes.
type oneFullDiskCluster struct {
	*fillableCluster
	full, a, b int32
	commit     func()
}

var topicsLedByFullNode = []string{"led", "idle", "__consumer_offsets", "__transaction_state"}

func startOneFullDiskCluster(t *testing.T) *oneFullDiskCluster {
	c := &oneFullDiskCluster{fillableCluster: startThreeFillable(t)}
	eventually(t, "the quorum has a leader", func() bool { c.full = int32(c.quorumLeader()); return c.full > 0 })
	c.a, c.b = c.full%3+1, (c.full+1)%3+1
	for _, topic := range []string{"led", "idle", "transactional"} {
		c.createTopic(topic, c.full, c.a, c.b)
	}
	c.createTopic("followed", c.a, c.full, c.b)
	c.createTopic("only", c.full)
	c.createTopic("leaving", c.full)
	for _, topic := range []string{"led", "followed", "only", "leaving"} {
		c.produce(topic, "1")
	}
	c.expectNextRecord("group", "led", "1")
	c.commit = c.beginTransaction("transactional", "open")
	for _, topic := range topicsLedByFullNode {
		c.must("reassign", c.reassign(topic, c.full, c.a, c.b))
	}
	for _, topic := range topicsLedByFullNode {
		c.awaitLeader(topic, c.full)
	}
	return c
}

func (c *oneFullDiskCluster) otherBrokerIDs() []int32 { return []int32{min(c.a, c.b), max(c.a, c.b)} }

// expectAvailable checks that the other brokers have taken over while the disk is full. It produces and consumes one
// more value.
func (c *oneFullDiskCluster) expectAvailable(value string) {
	c.t.Helper()
	for _, topic := range append([]string{"followed"}, topicsLedByFullNode...) {
		c.awaitLeader(topic, c.a)
		c.nodes[int(c.a)].awaitISR(topic, c.otherBrokerIDs()...)
	}
	c.produce("led", value)
	c.produce("followed", value)
	c.expectNextRecord("group", "led", value)
	c.expectValues("only", "1")
	c.awaitRejected("only", kerr.KafkaStorageError)
}

func (c *oneFullDiskCluster) expectPlacement() {
	c.t.Helper()
	if replicas, _ := c.createAutoAssignedTopic("two", 2); !slices.Equal(replicas, c.otherBrokerIDs()) {
		c.t.Fatalf("a new topic has replicas on %v, want %v", replicas, c.otherBrokerIDs())
	}
	if _, inSync := c.createAutoAssignedTopic("three", 3); !slices.Equal(inSync, c.otherBrokerIDs()) {
		c.t.Fatalf("a new topic has in-sync replicas on %v, want %v", inSync, c.otherBrokerIDs())
	}
	c.createTopic("assigned", c.full, c.a, c.b)
	c.produce("assigned", "1")
	c.must("reassign away", c.reassign("leaving", c.a))
	c.awaitLeader("leaving", c.a)
	c.expectValues("leaving", "1")
	if err := c.reassign("leaving", c.full); !errors.Is(err, kerr.InvalidReplicaAssignment) {
		c.t.Fatalf("a reassignment to the full broker returned %v", err)
	}
}

func TestFullDiskOnOneOfThree(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, freeBytesLeft int64) {
		c := startOneFullDiskCluster(t)
		full := c.nodes[int(c.full)]

		t.Log("while running")
		c.disks[full.ID].fill(freeBytesLeft)
		c.awaitFull(full.ID)
		c.expectAvailable("2")
		c.commit()
		c.expectNextRecord("reader", "transactional", "open")
		idle, _ := c.nodes[int(c.a)].partition("idle")

		t.Log("when a partition is created or moved")
		c.expectPlacement()

		t.Log("leadership does not return")
		set := kadm.TopicsSet{}
		set.Add("idle", 0)
		elected, err := c.admin.ElectLeaders(c.timeoutContext(), kadm.ElectPreferredReplica, set)
		c.must("elect", err)
		if err := elected["idle"][0].Err; !errors.Is(err, kerr.PreferredLeaderNotAvailable) {
			t.Fatalf("the preferred leader election returned %v", err)
		}

		t.Log("at startup")
		full.stop()
		full.start()
		c.awaitFull(full.ID)
		c.awaitLeader("only", c.full)
		c.expectAvailable("3")
		if now, _ := c.nodes[int(c.a)].partition("idle"); now.LeaderEpoch != idle.LeaderEpoch {
			t.Fatalf("the leader epoch of an idle partition went from %d to %d", idle.LeaderEpoch, now.LeaderEpoch)
		}

		t.Log("when space returns")
		c.disks[full.ID].removeFiller()
		full.awaitReady()
		for _, topic := range append([]string{"assigned"}, topicsLedByFullNode...) {
			c.awaitLeader(topic, c.full)
			full.awaitISR(topic, 1, 2, 3)
		}
		c.produce("only", "2")
		c.expectValues("only", "1", "2")
		c.expectValues("led", "1", "2", "3")
		c.expectValues("followed", "1", "2", "3")
	})
}

// TestFullDiskOnAllBrokers fills the disks of all replicas, which is realistic because they store the same data.
// Produce requests must fail, but consumers, offset commits and transaction commits must keep working.
func TestFullDiskOnAllBrokers(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, freeBytesLeft int64) {
		c := startThreeFillable(t)
		for _, topic := range []string{"orders", "transactional", "probe"} {
			c.createTopic(topic, 1, 2, 3)
		}
		c.produce("orders", "1", "2", "3")
		commit := c.beginTransaction("transactional", "open")

		t.Log("two of three")
		for _, id := range []int{1, 2} {
			c.disks[id].fill(freeBytesLeft)
			c.awaitFull(id)
		}
		c.awaitLeader("orders", 3)
		c.expectNextRecord("group", "orders", "1") // this creates __consumer_offsets
		c.awaitRejected("probe", kerr.NotEnoughReplicas)

		t.Log("all three")
		c.disks[3].fill(freeBytesLeft)
		c.awaitFull(3)
		c.awaitRejected("probe", kerr.KafkaStorageError)
		commit()
		c.expectNextRecord("reader", "transactional", "open")
		c.expectNextRecord("group", "orders", "2")

		t.Log("after a crash")
		c.kill(c.ids()...)
		c.each(c.ids(), func(n *node) { n.set("broker.session.timeout.ms=3000") })
		c.start(c.ids()...)
		c.each(c.ids(), func(n *node) { c.awaitFull(n.ID); n.awaitLog("msg=ready") })
		c.expectNextRecord("group", "orders", "3")

		t.Log("when space returns")
		c.each(c.ids(), func(n *node) { c.disks[n.ID].removeFiller() })
		c.produce("orders", "4")
		c.nodes[1].awaitISR("orders", 1, 2, 3)
		c.expectValues("orders", "1", "2", "3", "4")
	})
}

func TestFullDiskOnOneDirectoryOfTwo(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, freeBytesLeft int64) {
		c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2}}))
		n, large := c.nodes[2], filepath.Join(t.TempDir(), "large")
		small := n.Data
		n.set("log.dirs=" + large + "," + small)
		c.startAll()
		moveTo := func(dir, topic string) error {
			var req kadm.AlterReplicaLogDirsReq
			req.Add(dir, kadm.TopicsSet{topic: {0: {}}})
			resp, err := c.admin.AlterBrokerReplicaLogDirs(c.timeoutContext(), 2, req)
			c.must("move "+topic, err)
			return resp[topic][0].Err
		}
		for _, topic := range []string{"in-large", "in-small"} {
			c.createTopic(topic, 2, 1)
			c.produce(topic, "1")
		}
		if c.disks[2].usedBytes("data/in-small-0/*") == 0 {
			t.Fatal("the second topic is not in the second directory")
		}
		c.disks[2].fill(freeBytesLeft)
		for _, when := range []string{"running", "restarted"} {
			c.awaitFull(2)
			c.awaitLeader("in-large", 2)
			c.awaitLeader("in-small", 1)
			c.createAutoAssignedTopic(when, 2)
			for _, topic := range []string{"in-large", "in-small", when} {
				c.produce(topic, when)
			}
			n.awaitISR(when, 1, 2)
			if c.disks[2].usedBytes("data/"+when+"-*/*") > 0 {
				t.Fatal("a new partition is in the full directory")
			}
			if err := moveTo(small, "in-large"); !errors.Is(err, kerr.KafkaStorageError) {
				t.Fatalf("a move to the full directory returned %v", err)
			}
			if when == "running" {
				n.stop()
				n.start()
			}
		}
		c.must("move out of the full directory", moveTo(large, "in-small"))
		c.awaitLeader("in-small", 2)
		c.expectValues("in-small", "1", "running", "restarted")
		c.disks[2].removeFiller()
		n.awaitReady()
	})
}

// TestFullDiskDuringWrites fills the disk while produce requests are in flight, so their writes fail with ENOSPC. No
// record may be lost or reordered.
func TestFullDiskDuringWrites(t *testing.T) {
	t.Parallel()
	for name, flush := range map[string]string{"with fsync": "1", "without fsync": "100000"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1},
				settings: []string{"log.flush.interval.messages=" + flush}}))
			c.startAll()
			c.createTopic("orders", 1)
			client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
			defer client.Close()
			values := []string{"first"}
			c.produce("orders", values...)
			for i := 1; i < 400; i++ {
				if i == 10 {
					c.must("flush", client.Flush(c.timeoutContext()))
					c.disks[1].fill(0)
				}
				values = append(values, fmt.Sprint(i, strings.Repeat("x", 100<<10)))
				client.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(values[i])}, nil)
			}
			c.awaitFull(1)
			c.expectNextRecord("group", "orders", "first")
			c.disks[1].removeFiller()
			c.must("flush", client.Flush(c.timeoutContext()))
			if got := c.consume("orders"); !slices.Equal(got, values) {
				t.Fatalf("orders holds %d records, want the %d that were sent, in order", len(got), len(values))
			}
		})
	}
}

// TestFullDiskOnControllerWithoutReserve fills the disk of an active controller that has no reserve file (preallocated
// space for emergencies) to release. The controller must resign, keep running, and vote again once there is free space.
func TestFullDiskOnControllerWithoutReserve(t *testing.T) {
	t.Parallel()
	c := newFillableCluster(newCluster(t, layout{controllers: []int{1, 2, 3}, brokers: []int{4},
		settings: []string{"recorder.max.bytes=0"}}))
	c.startAll()
	var full int
	eventually(t, "the quorum has a leader", func() bool { full = c.quorumLeader(); return full > 0 })
	disk := c.disks[full]
	disk.fill(0)
	// Renaming the reserve file hides it from the node without freeing its space.
	_ = os.Rename(filepath.Join(disk.hostPath, "data", "odradek-reserve"), filepath.Join(disk.hostPath, "taken"))
	for i := 0; !strings.Contains(c.nodes[full].log(), "writes are waiting for disk space"); i++ {
		if !c.nodes[full].Running() || i == 1000 {
			t.Fatal("the controller has exited, or never ran out of space")
		}
		// The request that hits the full disk may succeed or fail, so its result is ignored.
		_, _ = c.admin.CreateTopic(c.timeoutContext(), 20, 1, nil, fmt.Sprint("topic-", i))
	}
	c.createTopic("orders", 4)
	c.produce("orders", "1")

	disk.removeFiller()
	c.awaitReady(full)
	c.kill(full%3 + 1)
	c.createTopic("later", 4) // this needs the vote of the controller that was full
	eventually(t, "the reserve is refilled", func() bool { return disk.usedBytes("data/odradek-reserve") >= 16<<20 })
}

// TestFullDiskAtStartWithoutReserve starts a node on a full disk without a reserve file, as after an upgrade from a
// release that did not create one.
func TestFullDiskAtStartWithoutReserve(t *testing.T) {
	t.Parallel()
	c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1}}))
	n, disk := c.nodes[1], c.disks[1]
	c.startAll()
	c.createTopic("orders", 1)
	c.produce("orders", "1")
	n.kill()
	_ = os.Remove(filepath.Join(disk.hostPath, "data", "odradek-reserve"))
	disk.fill(0)
	disk.stopFilling()

	t.Log("the node deletes its recording, and starts")
	n.start()
	c.awaitFull(1)
	c.expectValues("orders", "1")
	n.kill()

	t.Log("with nothing left to delete, the node waits")
	_ = os.Remove(filepath.Join(disk.hostPath, "data", "odradek-reserve"))
	disk.fill(0)
	n.start()
	n.awaitLog("writes are waiting for disk space")
	disk.removeFiller()
	n.awaitReady()
	c.produce("orders", "2")
	c.expectValues("orders", "1", "2")
}

// TestFullDiskReclaimsSpace checks that a node that is low on disk space deletes its journal, flight recording and halt
// log, releases preallocated space, and loses no records.
func TestFullDiskReclaimsSpace(t *testing.T) {
	t.Parallel()
	c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1}}))
	disk := c.disks[1]
	c.must("halt log", os.WriteFile(filepath.Join(disk.hostPath, "data.halt.log"), make([]byte, 1<<20), 0o600))
	c.startAll()
	c.createTopic("large", 1)
	c.createAutoAssignedTopic("small", 1)
	client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	for range 40 {
		record := &kgo.Record{Topic: "large", Value: make([]byte, 900<<10)}
		c.must("produce", client.ProduceSync(c.timeoutContext(), record).FirstErr())
	}
	var values []string
	writeUntilJournal := func() {
		eventually(t, "there is a journal", func() bool {
			value := fmt.Sprint(len(values))
			values = append(values, value)
			var records []*kgo.Record
			for p := range int32(6) {
				records = append(records, &kgo.Record{Topic: "small", Partition: p, Value: []byte(value)})
			}
			c.must("produce", client.ProduceSync(c.timeoutContext(), records...).FirstErr())
			return disk.usedBytes("data/odradek-journal*/*") > 0
		})
	}
	writeUntilJournal()
	reclaimable := map[string]func() int64{
		"the journal":   func() int64 { return disk.usedBytes("data/odradek-journal*/*") },
		"the recording": func() int64 { return disk.usedBytes("data.recording/*") },
		"the halt log":  func() int64 { return disk.usedBytes("data.halt.log") },
		"preallocated space": func() int64 {
			return max(disk.usedBytes("data/large-0/*.log")-40*901<<10, 0)
		},
	}
	if need.Portable { // this build does not preallocate
		delete(reclaimable, "preallocated space")
	}
	for name, used := range reclaimable {
		if used() == 0 {
			t.Fatalf("%s takes no space before the disk is full", name)
		}
	}
	disk.fill(8 << 20)
	for name, used := range reclaimable {
		eventually(t, name+" is deleted", func() bool { return used() == 0 })
	}
	disk.removeFiller()
	c.nodes[1].awaitLog("the recording goes on")
	if n := strings.Count(c.nodes[1].log(), "nothing more is recorded"); n != 1 {
		t.Errorf("the recorder logged %d times that it has stopped", n)
	}
	writeUntilJournal()
	c.kill(1)
	c.startAll()
	c.expectValues("small", values...)
	if got := len(c.consume("large")); got != 40 {
		t.Fatalf("large holds %d records, want 40", got)
	}
}
