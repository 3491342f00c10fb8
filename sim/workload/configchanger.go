package workload

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// configChanger sends the configuration changes of a swarm run, at even intervals during the faults. The reference
// model checks the responses.
type configChanger struct {
	pacing
	client *Client
	left   []scenario.ConfigChange
}

func (c *configChanger) Poll(now Time) kmsg.Request {
	w := c.client.W
	if c.waits(now) || len(c.left) == 0 || !c.client.known || w.Phase != cluster.PhaseSafety {
		return nil
	}
	change := c.left[0]
	c.busy, c.left, c.nextAt = true, c.left[1:], now+w.Opt.Safety/Time(2*len(w.Opt.Changes))
	req := alterTopic(change.Name, change.Key, change.Value)
	if change.Group {
		req.Resources[0].ResourceType = kmsg.ConfigResourceTypeGroupConfig
	}
	return req
}
