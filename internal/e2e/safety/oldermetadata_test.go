package safety

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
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
// The outdated settings and assignments must delete nothing until the operator has restarted the brokers.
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
	for _, id := range brokers {
		eventually(t, "cluster health reports the pause", func() bool {
			_, out := first.cli("cluster", "health")
			return strings.Contains(out, fmt.Sprintf("broker %d runs with --discard-metadata", id))
		})
	}
	c.expectValues("extended", "only copy")

	// Follow the manual: repeat the change, move the stray directory to the listed replica, and restart.
	first.mustCLI("topic", "alter", "extended", "-c", "retention.ms=-1")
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
	c.expectValues("extended", "only copy")

	first.mustCLI("topic", "alter", "extended", "-c", "retention.ms=1")
	eventually(t, "retention works again", func() bool { return c.copiesOf("extended", "only copy") == 0 })
}
