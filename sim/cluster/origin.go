package cluster

import (
	"fmt"

	"odradek/core/contract"
	"odradek/sim/mark"
)

// checkOrigin fails the run if a node treats another node's request as a client's, because client
// quotas would then throttle it.
func (c *serverConn) checkOrigin(r *contract.Request) {
	if r == nil || r.FromNode || c.ch.From == nil {
		return
	}
	// Earlier releases neither mark their repair requests nor classify requests. A sender that has exited may have
	// run one.
	if c.n.W.Mixed() && (c.n.P.Core.Released() || c.ch.orphaned() || c.ch.From.P.Core.Released()) {
		return
	}
	if lane, ok := c.ch.End.(*PeerLane); ok && lane.Lane == contract.LaneDeadLetters {
		c.n.W.Reach(mark.ExemptDeadLetterOrigin)
		return // as in Kafka, dead letters are ordinary Produce requests
	}
	if _, registered := c.n.P.env.Image.Broker(c.ch.From.Cfg.NodeID); registered {
		c.n.W.Fail(Correctness, "origin",
			fmt.Sprintf("%s: the broker classified a %v request from another node as client traffic instead of "+
				"inter-node traffic", c.ch.Name, r.Key))
	}
}
