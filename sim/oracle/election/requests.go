package election

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/sim/clock"
)

// requests is what the requests of a process reveal about its state.
type requests struct {
	readLog     bool       // it has fetched or led, so it has read its log
	receivingAt clock.Time // when a part of a response last arrived
}

// trackRequests follows the node's requests, and checks those of its life cycle.
func (c *Checker) trackRequests() {
	c.readLog = c.readLog || c.is.Active
	ev := c.step.Event
	if _, part := ev.Answer.(*kmsg.FetchSnapshotResponse); part || ev.Kind == contract.EvReceiving {
		c.receivingAt = c.now
	}
	for i := range c.step.Effects.Calls {
		switch call := &c.step.Effects.Calls[i]; api.Key(call.Body.Key()) {
		case api.Fetch:
			if call.Lane == contract.LaneQuorum {
				c.trackFetch(call)
			}
		case api.FetchSnapshot:
			c.snapshots.fetching = true
		case api.BrokerRegistration, api.BrokerHeartbeat, api.ControllerRegistration:
			if why := c.mayContactController(call); why != "" {
				c.fail("sent %v to node %d, but %s", api.Key(call.Body.Key()), call.Node, why)
			}
		}
	}
}

// trackFetch ends the download of a snapshot, unless the fetch may stem from an earlier state.
func (c *Checker) trackFetch(call *contract.Call) {
	c.readLog = true
	if !c.releasesMessages() && call.Node >= 0 && c.is.Role == c.was.Role && c.is.Epoch == c.was.Epoch {
		c.snapshots.fetching = false
	}
}
