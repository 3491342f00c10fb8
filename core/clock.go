package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env/clocks"
)

// ClockView is what a node knows about the time of its cluster. A host uses its method Time for the timestamps that it
// assigns outside the core.
type ClockView = clocks.View

// These states of a ClockView pause deletion by time.
const (
	ClockAwaited  = clocks.Awaited
	ClockDisputed = clocks.Disputed
	ClockWrong    = clocks.Wrong
)

// exchangeClocks passes a broker's clock to the active controller, and adds the result to the response.
func (c *Core) exchangeClocks(request kmsg.Request, response kmsg.Response) {
	resp, isHeartbeat := response.(*kmsg.BrokerHeartbeatResponse)
	if !isHeartbeat || resp.ErrorCode != 0 || !c.Clock.Compared {
		return
	}
	c.ctl.clocks.Receive(request.(*kmsg.BrokerHeartbeatRequest), c.Clock.System)
	c.compareClocks()
	c.Clock.View.Announce(resp, c.Clock.System)
}

// compareClocks updates the view of the active controller.
func (c *Core) compareClocks() {
	if c.Clock.Compared {
		c.ctl.clocks.Compare(&c.Clock.View, c.metadata.Working(), c.Self, c.Clock.System,
			c.Config.Replication.SessionMs)
	}
}
