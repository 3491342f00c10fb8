package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Under a fake clock, a node can serve requests while its monotonic time is still zero. A join
// phase that ends at that instant must not be mistaken for one without a deadline.
func TestJoinAtTimeZero(t *testing.T) {
	config := Defaults()
	config.InitialDelayMs = 0
	b := newBroker(t, config)
	b.in.Mono = 0
	token := b.send(join("g", b.newID("g")))
	b.advance(1)
	if b.isPending(token) {
		t.Fatal("the join phase does not end")
	}
	if r := responseTo[*kmsg.JoinGroupResponse](b, token); r.ErrorCode != 0 || r.Generation != 1 {
		t.Errorf("joined with %+v", r)
	}
}
