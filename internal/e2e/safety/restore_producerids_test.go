package safety

import (
	"fmt"
	"path/filepath"
	"testing"
)

// TestOlderMetadataReusesNoProducerID continues from a copy of the metadata that lacks the producer ID of the last
// record. The first batch of a new producer with that ID would be acknowledged as a duplicate, and lost.
func TestOlderMetadataReusesNoProducerID(t *testing.T) {
	t.Parallel()
	detected := []string{"--accept-data-loss"}
	for name, restarts := range map[string][][]string{"undetected": {nil}, "repeated": {detected, detected, detected}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
			n, metadataDir := c.nodes[1], filepath.Join(t.TempDir(), "metadata")
			n.set("metadata.log.dir=" + metadataDir)
			n.start()
			n.awaitReady()
			c.createTopic("orders", 1)
			var copies []dirCopy
			for range restarts {
				copies = append(copies, n.snapshot(metadataDir))
			}
			want := []string{"first"}
			c.produce("orders", want...)
			for i, flags := range restarts {
				n.stop()
				n.restore(copies[i])
				n.startOnceWith(flags...)
				n.awaitReady()
				want = append(want, fmt.Sprint("after restore ", i))
				c.produce("orders", want[i+1])
				c.expectValues("orders", want...)
			}
		})
	}
}
