package runtime

import (
	"strings"
	"testing"
	"time"

	"odradek/core"
	"odradek/core/config"
	"odradek/core/image"
)

// Metadata that stand still make a node unready when that has lasted, and no longer than it does.
func TestStandingStillIsTrouble(t *testing.T) {
	n := &Node{cfg: &config.Node{NodeID: 7}}
	n.image.Store(image.Empty())
	if n.health.follow(core.Trouble{Waits: true}); n.standsStill() != nil {
		t.Errorf("at once: %v", n.standsStill())
	}
	n.health.still.Store(new(time.Now().Add(-stillRoom - time.Second)))
	if list := n.Troubles(); len(list) != 1 || !strings.Contains(list[0], "node 7 has stopped applying metadata") {
		t.Errorf("after a while: %q", list)
	}
	if n.health.follow(core.Trouble{}); len(n.Troubles()) > 0 {
		t.Errorf("when they move: %q", n.Troubles())
	}
}
