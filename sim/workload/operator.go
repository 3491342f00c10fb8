package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// operator has leaders change without a fault: it asks that first replicas lead. So one leads that has not all its leader's records, and the other stays in sync with a tail
// that is not committed. Where the topic is relaxed, it makes it durable while it is led, and relaxed again.
type operator struct {
	c     *Client
	line  *Line
	rng   prng.Source
	again Time
	every Time
	busy  bool
	turn  int  // requests until the topic becomes durable, or is relaxed again; 0: never
	hard  bool // it was made durable last
}

func newOperator(c *Client) *operator {
	o := &operator{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForOperator), every: c.opt.Elects}
	if !c.topic.Durable() {
		o.turn = o.rng.IntN(6)
	}
	return o
}

func (o *operator) Poll(now Time) kmsg.Request {
	if o.busy || now < o.again || !o.c.known || o.c.W.Phase != cluster.PhaseSafety {
		return nil
	}
	o.busy, o.again = true, now+Time(o.rng.N(uint64(o.every)))
	if o.turn > 0 {
		if o.turn--; o.turn == 0 {
			o.turn, o.hard = scenario.Between(&o.rng, 1, 4), !o.hard
			o.tellLate()
			return o.alter()
		}
	}
	if o.rng.IntN(12) == 0 { // it lives, and must register again
		req := kmsg.NewPtrUnregisterBrokerRequest()
		req.BrokerID = int32(1 + o.rng.IntN(len(o.c.W.Nodes)))
		return req
	}
	req := kmsg.NewPtrElectLeadersRequest()
	req.SetVersion(2)
	req.TimeoutMillis = 1000 // of all topics, the first replicas
	return req
}

// tellLate has a follower hear of what is about to be decided later than its leader. Until then it goes on as before.
func (o *operator) tellLate() {
	w, wait := o.c.W, 100*Millisecond+Time(o.rng.N(uint64(400*Millisecond)))
	decides := w.QuorumLeader()
	if decides == nil || w.Newest == nil || w.Opt.Nodes[decides.ID].Broker {
		return // who leads a partition may decide, too: then it would be cut off from its followers
	}
	t, ok := w.Newest.Topic(o.c.topic.Name)
	if !ok {
		return
	}
	p := t.Partitions[o.rng.IntN(len(t.Partitions))]
	for _, id := range p.Isr {
		if late := w.Nodes[id-1]; id != p.Leader {
			w.CutBetween(int(decides.ID), int(late.ID), w.Now+wait)
			w.Note(late.Name, "the simulator disconnects this node from node "+decides.Name+" for "+wait.String())
			w.HoldUp()
			return
		}
	}
}

func (o *operator) alter() kmsg.Request {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.SetVersion(1)
	of := kmsg.NewIncrementalAlterConfigsRequestResource()
	of.ResourceType, of.ResourceName = kmsg.ConfigResourceTypeTopic, o.c.topic.Name
	each := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	value := fmt.Sprint(o.c.topic.FlushMessages)
	if o.hard {
		value = "1"
	}
	each.Name, each.Value = oracle.FlushMessages, &value
	of.Configs = append(of.Configs, each)
	req.Resources = append(req.Resources, of)
	return req
}

func (o *operator) Answered(_ kmsg.Request, resp kmsg.Response) {
	o.busy = false
	var codes []int16
	switch r := resp.(type) {
	case *kmsg.IncrementalAlterConfigsResponse:
		codes = append(codes, r.Resources[0].ErrorCode)
	case *kmsg.UnregisterBrokerResponse:
		if errcode.Code(r.ErrorCode) != errcode.BrokerIDNotRegistered {
			codes = append(codes, r.ErrorCode)
		}
	case *kmsg.ElectLeadersResponse:
		codes = append(codes, r.ErrorCode)
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				codes = append(codes, r.Topics[i].Partitions[j].ErrorCode)
			}
		}
	}
	for _, c := range codes {
		switch code := errcode.Code(c); code {
		case errcode.None, errcode.NotController, errcode.RequestTimedOut, errcode.PreferredLeaderNotAvailable:
		default:
			o.c.W.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf("%s returned the unexpected error %v", kmsg.NameForKey(resp.Key()), code))
		}
	}
}

// unregisters reports whether an operator has brokers register again that live: until they have, they lead nothing.
func (w *Driver) unregisters() bool {
	return w.Opt.Moves.Every > 0 ||
		slices.ContainsFunc(w.Opt.Clients, func(c scenario.ClientOptions) bool { return c.Elects > 0 })
}

func (o *operator) Lost() { o.busy = false }

func (o *operator) Deadline(now Time) (Time, bool) { return o.again, o.again > now }

func (o *operator) Unfinished() string { return "" }

// anyBroker is where an operator connects to.
func (o *operator) anyBroker() string {
	all := o.c.W.Bootstrap()
	return all[o.rng.IntN(len(all))]
}
