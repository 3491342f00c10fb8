package cluster

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// This file checks that a node stops waiting for a response once it knows that the recipient is deposed, which means
// that the recipient is no longer the active controller or a partition leader.

// awaitedCall is a request to the active controller or to a partition leader that has no response yet.
type awaitedCall struct {
	id           contract.CallID
	key          api.Key
	to           record.NodeID
	deposedSince Time // when the node learned that the recipient lost its role, or 0 if it has not
}

// maxWaitForDeposed is how long a node may keep waiting for a deposed recipient. It is shorter than every timeout.
const maxWaitForDeposed = 100 * Millisecond

// checkDeposed checks that a request to a former controller or a fenced leader does not delay the
// request to its successor.
func checkDeposed(n *Node, ev *contract.Event) {
	p, now := n.P, n.W.Now
	p.awaited = slices.DeleteFunc(p.awaited, func(c awaitedCall) bool {
		return ev.Kind == contract.EvAnswered && ev.Call == c.id ||
			slices.ContainsFunc(p.Fx.Cancels, func(cancel contract.Cancel) bool { return cancel.ID == c.id })
	})
	for i := range p.Fx.Calls {
		switch call := &p.Fx.Calls[i]; call.Body.(type) {
		case *kmsg.BrokerRegistrationRequest, *kmsg.AlterPartitionRequest, *kmsg.WriteTxnMarkersRequest:
			if call.Node != n.Self() {
				p.awaited = append(p.awaited, awaitedCall{id: call.ID, key: api.Key(call.Body.Key()), to: call.Node})
			}
		}
	}
	for i := range p.awaited {
		switch c := &p.awaited[i]; {
		case p.Ends() || !knowsDeposed(n, c):
			c.deposedSince = 0
		case c.deposedSince == 0:
			c.deposedSince = now
		case now > max(c.deposedSince, n.PausedUntil)+maxWaitForDeposed:
			n.W.Fail(Liveness, "deposed", fmt.Sprintf("%s still waits for the response to a %v request to node %d, "+
				"although it has known for %s that this node has lost its role", n.Name, c.key, c.to,
				now-c.deposedSince))
		}
	}
}

func knowsDeposed(n *Node, c *awaitedCall) bool {
	if c.key != api.WriteTxnMarkers {
		leader := n.Quorum().Leader
		return leader != record.NoNode && leader != c.to
	}
	b, ok := n.P.View.Image.Broker(c.to)
	return ok && b.Fenced
}
