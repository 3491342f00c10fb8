package wire

import (
	"runtime"
	"testing"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/security/access"
)

func TestIdleConnectionKeepsNoOldACLs(t *testing.T) {
	c, rules := NewConn(Info{}), access.NewRules(&access.Settings{}, image.Empty(), true)
	c.mayWrite(rules, "orders")
	old := weak.Make(rules)
	runtime.GC()
	if old.Value() != nil {
		t.Error("the connection keeps the rules of its last request")
	}
	runtime.KeepAlive(c)
}

func TestNodeClientIDs(t *testing.T) {
	for id, want := range map[string]bool{"node-12-fetch": true, "broker-1-fetcher-0": true, "raft-client-3": true,
		"7": true, "": false, "node-rdkafka": false, "producer-1": false, "1a2-b": false} { // any order
		f := Frame{Data: AppendRequest(nil, 1, id, kmsg.NewPtrApiVersionsRequest())[4:]}
		if got := HasNodeClientID(f); got != want {
			t.Errorf("%q: got %t", id, got)
		}
	}
}
