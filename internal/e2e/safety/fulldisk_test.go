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
)

// atEachFillLevel runs a test below the node's free-space threshold, and with no free byte at all.
func atEachFillLevel(t *testing.T, test func(t *testing.T, leave int64)) {
	t.Parallel()
	for name, leave := range map[string]int64{"8 MiB free": 8 << 20, "ENOSPC": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, leave)
		})
	}
}

func startThreeFillable(t *testing.T) *fullCluster {
	all := []int{1, 2, 3}
	c := newFullCluster(newCluster(t, layout{controllers: all, brokers: all, settings: []string{
		"min.insync.replicas=2", "controller.quorum.fetch.timeout.ms=5000"}}))
	c.startAll()
	return c
}

// oneFull is a cluster of three in which one node has every role: it is the active controller, a
// leader, a follower, an only replica, and the coordinator of a group and of a transaction.
type oneFull struct {
	*fullCluster
	full, a, b int32
	commit     func()
}

var oneFullLeads = []string{"led", "idle", "__consumer_offsets", "__transaction_state"}

func startOneFull(t *testing.T) *oneFull {
	c := &oneFull{fullCluster: startThreeFillable(t)}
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
	c.expectNext("group", "led", "1")
	c.commit = c.beginTransaction("transactional", "open")
	for _, topic := range oneFullLeads {
		c.must("reassign", c.reassign(topic, c.full, c.a, c.b))
	}
	for _, topic := range oneFullLeads {
		c.awaitLeader(topic, c.full)
	}
	return c
}

func (c *oneFull) others() []int32 { return []int32{min(c.a, c.b), max(c.a, c.b)} }

// expectService checks the cluster while the disk is full. It writes and reads one more value.
func (c *oneFull) expectService(value string) {
	c.t.Helper()
	for _, topic := range append([]string{"followed"}, oneFullLeads...) {
		c.awaitLeader(topic, c.a)
		c.nodes[int(c.a)].awaitISR(topic, c.others()...)
	}
	c.produce("led", value)
	c.produce("followed", value)
	c.expectNext("group", "led", value)
	c.expect("only", "1")
	c.awaitRejected("only", kerr.KafkaStorageError)
}

func (c *oneFull) expectPlacement() {
	c.t.Helper()
	if replicas, _ := c.createSpread("two", 2); !slices.Equal(replicas, c.others()) {
		c.t.Fatalf("a new topic has replicas on %v, want %v", replicas, c.others())
	}
	if _, inSync := c.createSpread("three", 3); !slices.Equal(inSync, c.others()) {
		c.t.Fatalf("a new topic has in-sync replicas on %v, want %v", inSync, c.others())
	}
	c.createTopic("assigned", c.full, c.a, c.b)
	c.produce("assigned", "1")
	c.must("reassign away", c.reassign("leaving", c.a))
	c.awaitLeader("leaving", c.a)
	c.expect("leaving", "1")
	if err := c.reassign("leaving", c.full); !errors.Is(err, kerr.InvalidReplicaAssignment) {
		c.t.Fatalf("a reassignment to the full broker returned %v", err)
	}
}

func TestFullDiskOnOneOfThree(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, leave int64) {
		c := startOneFull(t)
		full := c.nodes[int(c.full)]

		t.Log("while running")
		c.disks[full.ID].fill(leave)
		c.awaitFull(full.ID)
		c.expectService("2")
		c.commit()
		c.expectNext("reader", "transactional", "open")
		idle, _ := c.nodes[int(c.a)].partition("idle")

		t.Log("when a partition is created or moved")
		c.expectPlacement()

		t.Log("leadership does not return")
		set := kadm.TopicsSet{}
		set.Add("idle", 0)
		elected, err := c.admin.ElectLeaders(c.deadline(), kadm.ElectPreferredReplica, set)
		c.must("elect", err)
		if err := elected["idle"][0].Err; !errors.Is(err, kerr.PreferredLeaderNotAvailable) {
			t.Fatalf("the preferred leader election returned %v", err)
		}

		t.Log("at startup")
		full.stop()
		full.start()
		c.awaitFull(full.ID)
		c.awaitLeader("only", c.full)
		c.expectService("3")
		if now, _ := c.nodes[int(c.a)].partition("idle"); now.LeaderEpoch != idle.LeaderEpoch {
			t.Fatalf("the leader epoch of an idle partition went from %d to %d", idle.LeaderEpoch, now.LeaderEpoch)
		}

		t.Log("when space returns")
		c.disks[full.ID].clear()
		full.awaitReady()
		for _, topic := range append([]string{"assigned"}, oneFullLeads...) {
			c.awaitLeader(topic, c.full)
			full.awaitISR(topic, 1, 2, 3)
		}
		c.produce("only", "2")
		c.expect("only", "1", "2")
		c.expect("led", "1", "2", "3")
		c.expect("followed", "1", "2", "3")
	})
}

// Replicas of the same data tend to fill up together. Producers must then wait, but nothing else.
func TestFullDiskOnAllBrokers(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, leave int64) {
		c := startThreeFillable(t)
		for _, topic := range []string{"orders", "transactional", "probe"} {
			c.createTopic(topic, 1, 2, 3)
		}
		c.produce("orders", "1", "2", "3")
		commit := c.beginTransaction("transactional", "open")

		t.Log("two of three")
		for _, id := range []int{1, 2} {
			c.disks[id].fill(leave)
			c.awaitFull(id)
		}
		c.awaitLeader("orders", 3)
		c.expectNext("group", "orders", "1") // this creates __consumer_offsets
		c.awaitRejected("probe", kerr.NotEnoughReplicas)

		t.Log("all three")
		c.disks[3].fill(leave)
		c.awaitFull(3)
		c.awaitRejected("probe", kerr.KafkaStorageError)
		commit()
		c.expectNext("reader", "transactional", "open")
		c.expectNext("group", "orders", "2")

		t.Log("after a crash")
		c.kill(c.ids()...)
		c.each(c.ids(), func(n *node) { n.set("broker.session.timeout.ms=3000") })
		c.start(c.ids()...)
		c.each(c.ids(), func(n *node) { c.awaitFull(n.ID); n.awaitLog("msg=ready") })
		c.expectNext("group", "orders", "3")

		t.Log("when space returns")
		c.each(c.ids(), func(n *node) { c.disks[n.ID].clear() })
		c.produce("orders", "4")
		c.nodes[1].awaitISR("orders", 1, 2, 3)
		c.expect("orders", "1", "2", "3", "4")
	})
}

func TestFullDiskOnOneDirectoryOfTwo(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, leave int64) {
		c := newFullCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2}}))
		n, large := c.nodes[2], filepath.Join(t.TempDir(), "large")
		small := n.Data
		n.set("log.dirs=" + large + "," + small)
		c.startAll()
		moveTo := func(dir, topic string) error {
			var req kadm.AlterReplicaLogDirsReq
			req.Add(dir, kadm.TopicsSet{topic: {0: {}}})
			resp, err := c.admin.AlterBrokerReplicaLogDirs(c.deadline(), 2, req)
			c.must("move "+topic, err)
			return resp[topic][0].Err
		}
		for _, topic := range []string{"in-large", "in-small"} {
			c.createTopic(topic, 2, 1)
			c.produce(topic, "1")
		}
		if c.disks[2].used("data/in-small-0/*") == 0 {
			t.Fatal("the second topic is not in the second directory")
		}
		c.disks[2].fill(leave)
		for _, when := range []string{"running", "restarted"} {
			c.awaitFull(2)
			c.awaitLeader("in-large", 2)
			c.awaitLeader("in-small", 1)
			c.createSpread(when, 2)
			for _, topic := range []string{"in-large", "in-small", when} {
				c.produce(topic, when)
			}
			n.awaitISR(when, 1, 2)
			if c.disks[2].used("data/"+when+"-*/*") > 0 {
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
		c.expect("in-small", "1", "running", "restarted")
		c.disks[2].clear()
		n.awaitReady()
	})
}

// The disk fills while records are on their way to it. Their writes fail with ENOSPC.
func TestFullDiskDuringWrites(t *testing.T) {
	t.Parallel()
	for name, flush := range map[string]string{"with fsync": "1", "without fsync": "100000"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newFullCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1},
				settings: []string{"log.flush.interval.messages=" + flush}}))
			c.startAll()
			c.createTopic("orders", 1)
			client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
			defer client.Close()
			values := []string{"first"}
			c.produce("orders", values...)
			for i := 1; i < 400; i++ {
				if i == 10 {
					c.must("flush", client.Flush(c.deadline()))
					c.disks[1].fill(0)
				}
				values = append(values, fmt.Sprint(i, strings.Repeat("x", 100<<10)))
				client.Produce(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(values[i])}, nil)
			}
			c.awaitFull(1)
			c.expectNext("group", "orders", "first")
			c.disks[1].clear()
			c.must("flush", client.Flush(c.deadline()))
			if got := c.consume("orders"); !slices.Equal(got, values) {
				t.Fatalf("orders holds %d records, want the %d that were sent, in order", len(got), len(values))
			}
		})
	}
}

// An active controller that has used up its reserve cannot write at all. It resigns, waits, and
// votes again when there is space.
func TestFullDiskOnControllerWithoutReserve(t *testing.T) {
	t.Parallel()
	c := newFullCluster(newCluster(t, layout{controllers: []int{1, 2, 3}, brokers: []int{4},
		settings: []string{"recorder.max.bytes=0"}}))
	c.startAll()
	var full int
	eventually(t, "the quorum has a leader", func() bool { full = c.quorumLeader(); return full > 0 })
	disk := c.disks[full]
	disk.fill(0)
	// This takes the reserve from the node without freeing its space.
	_ = os.Rename(filepath.Join(disk.outside, "data", "odradek-reserve"), filepath.Join(disk.outside, "taken"))
	for i := 0; !strings.Contains(c.nodes[full].log(), "writes are waiting for disk space"); i++ {
		if !c.nodes[full].Running() || i == 1000 {
			t.Fatal("the controller has exited, or never ran out of space")
		}
		// The outcome of the request that meets the full disk is unknown, so it is not checked.
		_, _ = c.admin.CreateTopic(c.deadline(), 20, 1, nil, fmt.Sprint("topic-", i))
	}
	c.createTopic("orders", 4)
	c.produce("orders", "1")

	disk.clear()
	c.awaitReady(full)
	c.kill(full%3 + 1)
	c.createTopic("later", 4) // this needs the vote of the controller that was full
	eventually(t, "the reserve is refilled", func() bool { return disk.used("data/odradek-reserve") >= 16<<20 })
}

// A directory that an earlier release has written has no reserve file.
func TestFullDiskAtStartWithoutReserve(t *testing.T) {
	t.Parallel()
	c := newFullCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1}}))
	n, disk := c.nodes[1], c.disks[1]
	c.startAll()
	c.createTopic("orders", 1)
	c.produce("orders", "1")
	n.kill()
	_ = os.Remove(filepath.Join(disk.outside, "data", "odradek-reserve"))
	disk.fill(0)
	disk.stop()

	t.Log("the node deletes its recording, and starts")
	n.start()
	c.awaitFull(1)
	c.expect("orders", "1")
	n.kill()

	t.Log("with nothing left to delete, the node waits")
	_ = os.Remove(filepath.Join(disk.outside, "data", "odradek-reserve"))
	disk.fill(0)
	n.start()
	n.awaitLog("writes are waiting for disk space")
	disk.clear()
	n.awaitReady()
	c.produce("orders", "2")
	c.expect("orders", "1", "2")
}

// Whatever a node stores besides its logs is deleted when space is scarce, and no record is lost.
func TestFullDiskReclaimsSpace(t *testing.T) {
	t.Parallel()
	c := newFullCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1}}))
	disk := c.disks[1]
	c.must("halt log", os.WriteFile(filepath.Join(disk.outside, "data.halt.log"), make([]byte, 1<<20), 0o600))
	c.startAll()
	c.createTopic("large", 1)
	c.createSpread("small", 1)
	client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	for range 40 {
		record := &kgo.Record{Topic: "large", Value: make([]byte, 900<<10)}
		c.must("produce", client.ProduceSync(c.deadline(), record).FirstErr())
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
			c.must("produce", client.ProduceSync(c.deadline(), records...).FirstErr())
			return disk.used("data/odradek-journal*/*") > 0
		})
	}
	writeUntilJournal()
	extras := map[string]func() int64{
		"the journal":   func() int64 { return disk.used("data/odradek-journal*/*") },
		"the recording": func() int64 { return disk.used("data.recording/*") },
		"the halt log":  func() int64 { return disk.used("data.halt.log") },
		"preallocated space": func() int64 {
			return max(disk.used("data/large-0/*.log")-40*901<<10, 0)
		},
	}
	for name, used := range extras {
		if used() == 0 {
			t.Fatalf("%s takes no space before the disk is full", name)
		}
	}
	disk.fill(8 << 20)
	for name, used := range extras {
		eventually(t, name+" is deleted", func() bool { return used() == 0 })
	}
	disk.clear()
	c.nodes[1].awaitLog("the recording goes on")
	if n := strings.Count(c.nodes[1].log(), "nothing more is recorded"); n != 1 {
		t.Errorf("the recorder logged %d times that it has stopped", n)
	}
	writeUntilJournal()
	c.kill(1)
	c.startAll()
	c.expect("small", values...)
	if got := len(c.consume("large")); got != 40 {
		t.Fatalf("large holds %d records, want 40", got)
	}
}
