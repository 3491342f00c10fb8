package core

import "odradek/core/env"

// rerouteFromDeposedLeaders cancels the requests to nodes that are no longer leaders, and sends the pending requests to
// the new leaders immediately.
func (c *Core) rerouteFromDeposedLeaders() {
	if c.metadata.Quorum == nil || c.Stop != env.Serving || !c.CancelDeposed(c.metadata.Quorum.LeaderID()) {
		return
	}
	c.sharing.Reroute()
	c.leader.RerouteVerifications()
	c.shards.RerouteMarkers()
}
