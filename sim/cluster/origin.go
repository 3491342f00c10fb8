package cluster

import (
	"fmt"

	"odradek/core/contract"
)

// checkOrigin fails the run if a node treats another node's request as a client's, because client
// quotas would then throttle it. For Produce, the opposite holds: as in Kafka, quotas also apply to dead letters.
func (c *serverConn) checkOrigin(r *contract.Request) {
	if r == nil || c.ch.From == nil || r.FromNode == (r.Produce == nil) {
		return
	}
	if r.FromNode {
		c.n.W.Fail(Correctness, "origin", c.ch.Name+": the broker exempted a Produce request from client quotas")
		return
	}
	// Earlier releases neither mark their repair requests nor classify requests. A sender that has exited may have
	// run one.
	if c.n.W.Mixed() && (c.n.P.Core.Released() || c.ch.orphaned() || c.ch.From.P.Core.Released()) {
		return
	}
	if _, registered := c.n.P.env.Image.Broker(c.ch.From.Cfg.NodeID); registered {
		c.n.W.Fail(Correctness, "origin",
			fmt.Sprintf("%s: the broker classified a %v request from another node as client traffic instead of "+
				"inter-node traffic", c.ch.Name, r.Key))
	}
}
