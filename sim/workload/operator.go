package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// operator causes leader changes without a fault, by requesting preferred leader elections. The new leader may lack
// some of the old leader's records, and the old one stays in the ISR with an uncommitted tail. For a topic without
// fsync, the operator also turns fsync on and off while the topic has a leader.
type operator struct {
	pacing
	client      *Client
	rng         prng.Source
	interval    Time
	untilToggle int  // requests until fsync is toggled; 0 means never
	fsyncOn     bool // fsync is currently turned on
}

func newOperator(c *Client) *operator {
	o := &operator{client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForOperator), interval: c.opt.Elects}
	if !c.topic.Durable() {
		o.untilToggle = o.rng.IntN(6)
	}
	return o
}

func (o *operator) Poll(now Time) kmsg.Request {
	if o.waits(now) || !o.client.known || o.client.W.Phase != cluster.PhaseSafety {
		return nil
	}
	o.busy, o.nextAt = true, now+Time(o.rng.N(uint64(o.interval)))
	if o.untilToggle > 0 {
		if o.untilToggle--; o.untilToggle == 0 {
			o.untilToggle, o.fsyncOn = scenario.Between(&o.rng, 1, 4), !o.fsyncOn
			o.delayFollower()
			return o.alter()
		}
	}
	if o.rng.IntN(12) == 0 { // The broker is still running, and must register again.
		req := kmsg.NewPtrUnregisterBrokerRequest()
		req.BrokerID = int32(1 + o.rng.IntN(len(o.client.W.Nodes)))
		return req
	}
	req := kmsg.NewPtrElectLeadersRequest()
	req.SetVersion(2)
	req.TimeoutMillis = 1000 // Without a topic list, the request elects the preferred leaders of all topics.
	return req
}

// delayFollower makes a follower learn of the next metadata change later than its leader. Until then, it continues as
// before.
func (o *operator) delayFollower() {
	w, wait := o.client.W, 100*Millisecond+Time(o.rng.N(uint64(400*Millisecond)))
	controller := w.QuorumLeader()
	if controller == nil || w.Newest == nil || w.Opt.Nodes[controller.ID].Broker {
		return // The controller could also lead the partition, and would then be isolated from its followers.
	}
	t, ok := w.Newest.Topic(o.client.topic.Name)
	if !ok {
		return
	}
	p := t.Partitions[o.rng.IntN(len(t.Partitions))]
	for _, id := range p.Isr {
		if late := w.Nodes[id-1]; id != p.Leader {
			w.CutBetween(int(controller.ID), int(late.ID), w.Now+wait)
			w.Note(late.Name, "the simulator disconnects this node from node "+controller.Name+" for "+wait.String())
			w.HoldUp()
			return
		}
	}
}

func (o *operator) alter() kmsg.Request {
	value := fmt.Sprint(o.client.topic.FlushMessages)
	if o.fsyncOn {
		value = "1"
	}
	return alterTopic(o.client.topic.Name, oracle.FlushMessages, value)
}
