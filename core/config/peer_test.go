package config

import "testing"

// The controller uses a broker's own flush default to decide whether that broker can have lost records in a power loss.
func TestPeerHasItsOwnFlushDefault(t *testing.T) {
	node, err := ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, flushesEach := range []bool{true, false} {
		if got := node.Peer(2, flushesEach).FlushesEach(); got != flushesEach {
			t.Errorf("a peer that reports flushesEach=%t has the default %t", flushesEach, got)
		}
	}
}
