//go:build linux

package safety

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const frequentRetention = "log.retention.check.interval.ms=200"

// produceAt writes records with the given size and timestamp, one in each batch, and returns their values.
func (c *cluster) produceAt(topic string, count, size int, timestamp time.Time) (values []string) {
	c.t.Helper()
	client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	for i := range count {
		values = append(values, fmt.Sprint(i, strings.Repeat(".", size)))
		record := &kgo.Record{Topic: topic, Key: fmt.Append(nil, i), Value: []byte(values[i]), Timestamp: timestamp}
		c.must("produce", client.ProduceSync(c.t.Context(), record).FirstErr())
	}
	return values
}

func (c *cluster) awaitLogStart(topic string, want int64) {
	c.t.Helper()
	client := c.client()
	defer client.Close()
	eventually(c.t, fmt.Sprint(topic, " starts at offset ", want), func() bool {
		starts, _ := kadm.NewClient(client).ListStartOffsets(c.t.Context(), topic)
		start, ok := starts.Lookup(topic, 0)
		return ok && start.Err == nil && start.Offset == want
	})
}

// The cleanup removes the first segments together with all files that describe them.
func TestDamagedFilesAfterACleanupByAge(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes})
	c.createConfiguredTopic("orders", map[string]string{"internal.segment.bytes": "1500"}, 1, 2, 3)
	values := c.produceAt("orders", 12, 600, time.Now())
	c.stop(1)
	c.nodes[1].runInDataDir("cd orders-0 && rm odradek-first-* odradek-segment-[024]-* 0*0[024].*")
	c.start(1)
	c.nodes[1].awaitLog("the cluster has not deleted these records")
	c.awaitHealth()
	c.nodes[1].mustCLI("cluster", "elect", "--preferred")
	c.awaitLeader("orders", 1)
	c.expectValues("orders", values...)
}

func TestDamagedFilesFromAnEarlierCopyBringNoRecordsBack(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	n, archive := c.nodes[1], filepath.Join(t.TempDir(), "copy.tar")
	c.createConfiguredTopic("orders", map[string]string{"internal.segment.bytes": "1500"}, 1)
	values := c.produceAt("orders", 12, 600, time.Now())
	c.stop(1)
	n.runInDataDir("tar cf " + archive + " orders-0 log-start-offset-checkpoint")
	c.start(1)
	c.awaitReady(1)
	n.mustCLI("topic", "delete-records", "orders:0", "--before", "7", "--yes")
	c.stop(1)
	n.runInDataDir("rm -r orders-0 && tar xf " + archive)
	c.start(1)
	c.awaitReady(1)
	c.expectValues("orders", values[7:]...)
}

// The other topic shows that retention checks have run on each leader.
func TestBackfillSurvivesAReassignmentAndThenExpires(t *testing.T) {
	t.Parallel()
	c := newFillableCluster(newCluster(t, layout{controllers: []int{1}, brokers: []int{1, 2},
		settings: []string{frequentRetention}}))
	c.startAll()
	c.createTopic("backfill", 1)
	values := c.produceAt("backfill", 3, 1, time.Now().AddDate(0, -1, 0))
	for _, broker := range []int32{1, 2} {
		c.must("reassign", c.reassign("backfill", broker))
		c.awaitLeader("backfill", broker)
		brief := fmt.Sprint("brief-", broker)
		c.createConfiguredTopic(brief, map[string]string{"retention.ms": "1000"}, broker)
		c.produce(brief, "1")
		c.awaitLogStart(brief, 1)
		c.expectValues("backfill", values...)
	}
	c.nodes[1].mustCLI("topic", "alter", "backfill", "-c", "retention.ms=1000", "--yes")
	c.awaitLogStart("backfill", 3)
}

// Retention needs a commit in the metadata log, which is on the same disks.
func TestFullDiskIsFreedByRetention(t *testing.T) {
	atEachFillLevel(t, func(t *testing.T, freeBytesLeft int64) {
		for _, replicas := range [][]int32{{1}, {1, 2, 3}} {
			t.Run(fmt.Sprint(len(replicas), " nodes"), func(t *testing.T) {
				nodes := threeNodes[:len(replicas)]
				c := newFillableCluster(newCluster(t, layout{controllers: nodes, brokers: nodes,
					settings: []string{frequentRetention}}))
				c.startAll()
				c.createTopic("large", replicas...)
				c.produceAt("large", 60, 900<<10, time.Now())
				for _, id := range nodes {
					c.disks[id].fill(freeBytesLeft)
					c.nodes[id].awaitLog("disk-full")
				}
				c.nodes[1].mustCLI("topic", "alter", "large", "-c", "retention.ms=1000", "--yes")
				for _, id := range nodes {
					eventually(t, "the segments are deleted", func() bool {
						return c.disks[id].usedBytes("data/large-0/*.log*") < 1<<20
					})
				}
				c.awaitLogStart("large", 60)
			})
		}
	})
}

// The cleanup removes segments that only the node's open files still have. The shutdown follows at once.
func TestDamagedFilesOfARunningNode(t *testing.T) {
	t.Parallel()
	for name, cleanup := range map[string]string{
		"some": "rm -f 0*0[026].* 0*9[68].* *index *.snapshot && find . -type f -empty -delete", "all": "rm -f *"} {
		for _, replicas := range [][]int32{{1}, {1, 2, 3}} {
			t.Run(fmt.Sprint(name, " on ", len(replicas), " nodes"), func(t *testing.T) {
				nodes := threeNodes[:len(replicas)]
				c := startCluster(t, layout{controllers: nodes, brokers: nodes})
				c.createConfiguredTopic("orders", map[string]string{"internal.segment.bytes": "1500"}, replicas...)
				values := c.produceAt("orders", 104, 600, time.Now())
				for _, id := range nodes {
					c.nodes[id].runInDataDir("cd orders-0 && " + cleanup)
				}
				for _, id := range nodes {
					c.stop(id)
					c.nodes[id].awaitLog("segment-rewritten")
				}
				for _, id := range nodes {
					c.start(id)
				}
				c.awaitReady(nodes...)
				c.expectValues("orders", values...)
				eventually(t, "health passes", func() bool {
					code, _ := c.nodes[1].cli("cluster", "health")
					return code == 0
				})
			})
		}
	}
}

// Only Kafka's cleaner leaves gaps between segments.
func TestDamagedFilesOfACompactedLogWithoutLabels(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes})
	c.createConfiguredTopic("state", map[string]string{"internal.segment.bytes": "1500", "cleanup.policy": "compact"},
		1, 2, 3)
	values := c.produceAt("state", 12, 600, time.Now())
	c.stop(1)
	c.nodes[1].runInDataDir("cd state-0 && rm odradek-segment-* 0*04.*")
	c.start(1)
	c.awaitHealth()
	c.nodes[1].mustCLI("cluster", "elect", "--preferred")
	c.awaitLeader("state", 1)
	c.expectValues("state", values...)
}

func TestIdleCompactedTopicForgetsADeletedKey(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes,
		settings: []string{"log.cleaner.backoff.ms=100"}})
	c.createConfiguredTopic("people", map[string]string{"cleanup.policy": "compact", "max.compaction.lag.ms": "1000",
		"delete.retention.ms": "1000"}, 1, 2, 3)
	client := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DefaultProduceTopic("people"))
	defer client.Close()
	for _, r := range []*kgo.Record{kgo.KeyStringRecord("kept", "stays"), kgo.KeyStringRecord("erased", "erased"),
		{Key: []byte("erased")}, {Key: []byte("last")}} {
		c.must("produce", client.ProduceSync(t.Context(), r).FirstErr())
	}
	for _, n := range c.nodes {
		eventually(t, "the deleted key is gone", func() bool {
			paths, _ := filepath.Glob(filepath.Join(n.Data, "people-0", "*.log"))
			data, err := os.ReadFile(paths[0])
			return err == nil && bytes.Contains(data, []byte("stays")) && !bytes.Contains(data, []byte("erased"))
		})
	}
	c.stop(1)
	c.start(1)
	c.awaitHealth()
	c.expectValues("people", "stays", "")
}

// The other topic shows that the leader has applied retention to the store.
func TestBackfillOfATieredTopicSurvivesAndThenExpires(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{1},
		settings: append(damageSettings(t), frequentRetention, "min.insync.replicas=1")})
	configs := map[string]string{"remote.storage.enable": "true", "internal.segment.bytes": "1500",
		"local.retention.ms": "1"}
	c.createConfiguredTopic("backfill", configs, 1)
	values := c.produceAt("backfill", 6, 600, time.Now().AddDate(0, -1, 0))
	configs["retention.ms"] = "3000"
	c.createConfiguredTopic("brief", configs, 1)
	c.produceAt("brief", 6, 600, time.Now())
	c.awaitLogStart("brief", 6)
	c.nodes[1].runInDataDir("test ! -e backfill-0/00000000000000000000.log")
	c.stop(1)
	c.start(1)
	c.produceAt("brief", 6, 600, time.Now())
	c.awaitLogStart("brief", 12)
	c.expectValues("backfill", values...)
	c.nodes[1].mustCLI("topic", "alter", "backfill", "-c", "retention.ms=1000", "--yes")
	c.awaitLogStart("backfill", 6)
}

// The other topic shows that the node has checked retention after the records had reached its limit.
func TestShorterRetentionOnOneNodeDeletesNothing(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes, settings: []string{frequentRetention}})
	n := c.nodes[1]
	c.stop(1)
	n.set("log.retention.ms=1000")
	c.start(1)
	c.awaitHealth()
	c.createTopic("orders", 1, 2, 3)
	c.produce("orders", "1")
	c.createConfiguredTopic("brief", map[string]string{"retention.ms": "2000"}, 1)
	c.produce("brief", "1")
	c.awaitLogStart("brief", 1)
	c.expectValues("orders", "1")
	if out := n.mustCLI("cluster", "health"); !strings.Contains(out, "log.retention.ms") {
		t.Errorf("the health check does not name the disagreement:\n%s", out)
	}
	n.mustCLI("config", "alter", "--brokers", "log.retention.ms=1000")
	c.awaitLogStart("orders", 1)
}
