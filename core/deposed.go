package core

import "odradek/core/env"

// leaveDeposed stops waiting for nodes that no longer lead, so that their successors get the
// pending requests at once.
func (c *Core) leaveDeposed() {
	if c.metadata.Quorum == nil || c.Stop != env.Serving || !c.CancelDeposed(c.metadata.Quorum.LeaderID()) {
		return
	}
	c.sharing.Reroute()
	c.leader.RerouteVerifications()
	c.shards.RerouteMarkers()
}
