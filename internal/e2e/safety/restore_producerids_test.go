package safety

import (
	"path/filepath"
	"slices"
	"testing"
)

// TestOlderMetadataReusesNoProducerID continues from metadata that lacks the producer ID of the last records. The first
// batch of a new producer with that ID would be acknowledged as a duplicate, and lost. In each case, a single flag is
// the only sign of the loss.
func TestOlderMetadataReusesNoProducerID(t *testing.T) {
	t.Parallel()
	t.Run("the broker discards its metadata", func(t *testing.T) {
		t.Parallel()
		c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1}})
		controller, broker := c.nodes[100], c.nodes[1]
		c.createTopic("orders", 1)
		oldCopy := controller.backup(controller.Data)
		c.produce("orders", earlyValues...)
		c.stop(1, 100)
		controller.restore(oldCopy)
		broker.forgetMetadataOffset()
		controller.start()
		broker.startOnceWith("--discard-metadata", "--accept-data-loss")
		c.expectNewProducerAppends()
	})
	t.Run("the controller accepts the loss", func(t *testing.T) {
		t.Parallel()
		c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
		n, metadataDir := c.nodes[1], filepath.Join(t.TempDir(), "metadata")
		n.set("metadata.log.dir=" + metadataDir)
		n.start()
		n.awaitReady()
		c.createTopic("orders", 1)
		oldCopy := n.backup(metadataDir)
		c.produce("orders", earlyValues...)
		n.stop()
		n.restore(oldCopy)
		n.forgetMetadataOffset()
		n.startOnceWith("--accept-data-loss")
		c.expectNewProducerAppends()
	})
}

// forgetMetadataOffset leaves the history as a node writes it that registers before its metadata log's first sync.
func (n *node) forgetMetadataOffset() {
	n.t.Helper()
	n.runInDataDir(`sed 's/^metadata\.end=.*/metadata.end=0/' odradek-incarnations >edited
		mv edited odradek-incarnations`)
}

func (c *cluster) expectNewProducerAppends() {
	c.t.Helper()
	c.awaitReady(c.ids()...)
	c.produce("orders", "x")
	c.expectValues("orders", append(slices.Clone(earlyValues), "x")...)
}
