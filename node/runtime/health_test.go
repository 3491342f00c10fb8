package runtime

import (
	"strings"
	"testing"
	"time"

	"odradek/core"
	"odradek/core/config"
	"odradek/core/image"
)

// Stalled metadata makes a node unready only after a grace period, and only until the stall ends.
func TestMetadataStall(t *testing.T) {
	n := &Node{cfg: &config.Node{NodeID: 7}}
	n.image.Store(image.Empty())
	if n.health.update(core.Trouble{Waits: true}); n.metadataStallTrouble() != nil {
		t.Errorf("at the start of the stall: %v", n.metadataStallTrouble())
	}
	n.health.stalled.Store(new(time.Now().Add(-metadataStallGrace - time.Second)))
	if list := n.Troubles(); len(list) != 1 || !strings.Contains(list[0], "node 7 has stopped applying metadata") {
		t.Errorf("after the grace period: %q", list)
	}
	if n.health.update(core.Trouble{}); len(n.Troubles()) > 0 {
		t.Errorf("after the stall: %q", n.Troubles())
	}
}
