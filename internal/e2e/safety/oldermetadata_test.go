package safety

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/testkit/need"
)

// copiesOf counts the segment files of a topic that contain a value, including those in stray directories.
func (c *cluster) copiesOf(topic, value string) (copies int) {
	for _, id := range c.brokers {
		for path, data := range filesBelow(".log", c.nodes[id].Data) {
			if strings.HasPrefix(filepath.Base(filepath.Dir(path)), topic+"-") && bytes.Contains(data, []byte(value)) {
				copies++
			}
		}
	}
	return copies
}

// TestOlderMetadataDeletesNoRecords changes topics after the controller's backup, and then continues from that backup.
// The outdated settings and assignments must delete nothing until the operator resumes retention, also after a restart.
func TestOlderMetadataDeletesNoRecords(t *testing.T) {
	t.Parallel()
	brokers := []int{1, 2}
	c := startCluster(t, layout{controllers: []int{100}, brokers: brokers, settings: []string{
		"log.retention.check.interval.ms=50", "log.cleaner.backoff.ms=50"}})
	controller, first, second := c.nodes[100], c.nodes[1], c.nodes[2]
	c.createTopic("moved", 1)
	c.createTopic("extended", 1, 2)
	first.mustCLI("topic", "alter", "extended", "-c", "retention.ms=1")
	oldCopy := controller.backup(controller.Data)

	first.mustCLI("topic", "alter", "extended", "-c", "retention.ms=-1")
	c.produce("moved", "only copy")
	move := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	move.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "moved",
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{2}}}}}
	if _, err := first.request(move); err != nil {
		t.Fatal(err)
	}
	first.awaitISR("moved", 2)
	c.produce("extended", "only copy")
	eventually(t, "the moved replica is deleted", func() bool { return c.copiesOf("moved", "only copy") == 1 })

	controller.stop()
	controller.restore(oldCopy)
	controller.startOnceWith("--accept-data-loss")
	c.each(brokers, func(n *node) { n.awaitLog("msg=metadata-conflict") })
	c.stop(brokers...)
	c.each(brokers, func(n *node) { n.startOnceWith("--discard-metadata") })
	c.awaitReady(brokers...)
	c.awaitPause()
	c.expectValues("extended", "only copy")

	// Move the stray directory to the listed replica, as the manual says, and restart without the flags.
	c.stop(brokers...)
	strays, _ := filepath.Glob(filepath.Join(second.Data, "moved-0.*-stray"))
	if len(strays) != 1 {
		t.Fatalf("the moved partition is kept as %q", strays)
	}
	listed := filepath.Join(first.Data, "moved-0")
	if err := os.RemoveAll(listed); err != nil || os.Rename(strays[0], listed) != nil {
		t.Fatal("cannot move the directory: ", err)
	}
	c.start(brokers...)
	c.awaitReady(brokers...)
	c.expectValues("moved", "only copy")
	c.awaitPause()
	c.expectValues("extended", "only copy")

	if code, out := first.cli("config", "alter", "--broker", "1", "log.deletion.paused=false"); code == 0 {
		t.Errorf("one broker can end the pause: %s", out)
	}
	_, out := first.cli("config", "alter", "--brokers", "--delete", "log.deletion.paused")
	if !strings.Contains(out, "topic extended: log.deletion.paused changes") {
		t.Errorf("the end of the pause does not warn of the retention of 1 ms: %s", out)
	}
	eventually(t, "retention works again", func() bool { return c.copiesOf("extended", "only copy") == 0 })
}

// awaitPause waits until cluster health reports that every broker has paused retention.
func (c *cluster) awaitPause() {
	for _, id := range c.brokers {
		eventually(c.t, "cluster health reports the pause", func() bool {
			_, out := c.nodes[id].cli("cluster", "health")
			return strings.Contains(out, fmt.Sprintf("broker %d has paused retention", id))
		})
	}
}

func (n *node) awaitTiered(topic string) {
	eventually(n.t, "the broker tiers the topic", func() bool {
		_, out := n.cli("tier", "status", topic, "-o", "json")
		return strings.Contains(strings.ReplaceAll(out, " ", ""), `"tiered":true`)
	})
}

func (n *node) resumeDeletions() {
	n.mustCLI("config", "alter", "--brokers", "--delete", "log.deletion.paused")
}

// TestTopicThatBecameTieredAfterTheBackup restores metadata in which a tiered topic is not tiered yet. All its records
// must be readable again, whether the operator enables tiering before or after the claim.
func TestTopicThatBecameTieredAfterTheBackup(t *testing.T) {
	t.Parallel()
	for _, backedUp := range []bool{true, false} {
		for _, claimsFirst := range []bool{false, true} {
			t.Run(fmt.Sprintf("backup %t claim first %t", backedUp, claimsFirst), func(t *testing.T) {
				if !backedUp || claimsFirst {
					need.Long(t)
				}
				t.Parallel()
				enableTieringAfterRestore(t, backedUp, claimsFirst)
			})
		}
	}
}

func enableTieringAfterRestore(t *testing.T, backedUp, claimsFirst bool) {
	l := layout{controllers: []int{100}, brokers: []int{1}, settings: append(slices.Clone(storeLayout.settings),
		"tier.url=file://"+filepath.Join(t.TempDir(), "store"), fmt.Sprint("backup.enable=", backedUp))}
	r := &storeScenario{cluster: startCluster(t, l)}
	r.original = r.cluster
	controller, broker := r.nodes[100], r.nodes[1]
	broker.mustCLI("topic", "create", "other", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1")
	r.produceAndAwaitTiering("other", "early", 6)
	r.createTopic("orders", 1)
	for i := range 6 {
		r.orders = append(r.orders, fmt.Sprintf("early-%d %01800d", i, 0))
	}
	if r.produce("orders", r.orders...); backedUp {
		eventually(t, "the backup has a segment object of the topic", func() bool {
			var status []struct{ TierEnd int64 }
			_, out := broker.cli("tier", "status", "orders", "-o", "json")
			return json.Unmarshal([]byte(out), &status) == nil && len(status) == 1 && status[0].TierEnd > 0
		})
	}
	oldCopy := controller.backup(controller.Data)
	enable := func() {
		broker.mustCLI("topic", "alter", "orders", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1")
	}
	enable()
	broker.awaitTiered("orders")
	r.produceAndAwaitTiering("orders", "late", 6)

	controller.stop()
	controller.restore(oldCopy)
	controller.startOnceWith("--accept-data-loss")
	broker.awaitLog("msg=metadata-conflict")
	r.stop(1)
	broker.startOnceWith("--discard-metadata")
	broker.awaitServing()
	eventually(t, "the topic has a leader", func() bool {
		broker.cli("cluster", "elect", "--accept-data-loss")
		p, ok := broker.partition("orders")
		return ok && p.Leader >= 0
	})
	// The owner object may not reveal the restore. The broker then uses the store before the claim.
	r.produce("other", strings.Repeat("x", 3000), strings.Repeat("y", 3000), strings.Repeat("z", 3000))
	eventually(t, "the broker uploads again, or detects the restore", func() bool {
		var status []struct{ PendingBytes int64 }
		_, out := broker.cli("tier", "status", "other", "-o", "json")
		return json.Unmarshal([]byte(out), &status) == nil && len(status) == 1 && status[0].PendingBytes == 0 ||
			strings.Contains(broker.log(), "msg=store-blocked")
	})
	if claimsFirst {
		broker.mustCLI("tier", "claim")
	}
	enable()
	broker.mustCLI("tier", "claim")
	r.expectValues("orders", r.orders...)
}
