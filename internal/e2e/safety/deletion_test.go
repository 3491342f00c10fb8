//go:build linux

package safety

import (
	"fmt"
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
		record := &kgo.Record{Topic: topic, Value: []byte(values[i]), Timestamp: timestamp}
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

// The node keeps its closed segments open, so only the next start finds that they are gone.
func TestDamagedFilesOfARunningNode(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes,
		settings: []string{"log.flush.offset.checkpoint.interval.ms=100"}})
	c.createConfiguredTopic("orders", map[string]string{"internal.segment.bytes": "1500"}, 1, 2, 3)
	values := c.produceAt("orders", 12, 600, time.Now())
	c.nodes[1].runInDataDir("cd orders-0 && rm -f 0*0[024].* *index *.snapshot && find . -type f -empty -delete")
	values = append(values, c.produceAt("orders", 5, 700, time.Now())...)
	c.expectValues("orders", values...)
	c.awaitHealth()
	c.stop(1)
	c.start(1)
	c.awaitHealth()
	c.nodes[1].mustCLI("cluster", "elect", "--preferred")
	c.awaitLeader("orders", 1)
	c.expectValues("orders", values...)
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
