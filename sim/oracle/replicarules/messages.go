package replicarules

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
)

// messages tracks the requests that a process receives and sends.
type messages struct {
	served     map[contract.ConnID]*api.FetchRequest // a connection has one fetch in flight
	fetches    map[contract.CallID]session
	results    map[*replica]fetchResult // of the current step
	placements map[placement]bool

	proposal    *kmsg.AlterPartitionRequest // the latest one
	proposing   contract.CallID             // its call, until that ends
	repeated    bool                        // an earlier call with it may still reach a controller
	proposedAt  clock.Time                  // when its call ended
	controller  record.NodeID
	connectedAt clock.Time // when the process first sent that controller a heartbeat, or 0
	// The process has known the controller for so long that no proposal from before can still be waiting for it.
	connected bool
}

// reaction bounds the time in which a broker that knows the controller sends a proposal.
const reaction = clock.Second

func newMessages() messages {
	return messages{served: map[contract.ConnID]*api.FetchRequest{}, fetches: map[contract.CallID]session{},
		results: map[*replica]fetchResult{}, placements: map[placement]bool{}}
}

// receive processes the event of the current step, and the responses to fetches.
func (c *Checker) receive() {
	clear(c.results)
	switch ev := c.step.Event; ev.Kind {
	case contract.EvRequest:
		c.receiveRequest(ev.Request)
	case contract.EvAnswered:
		c.receiveResponse(ev)
	}
	for i := range c.step.Effects.Replies {
		if reply := &c.step.Effects.Replies[i]; reply.Fetch != nil && c.served[reply.Conn] != nil {
			c.checkServed(c.served[reply.Conn], reply.Fetch)
			delete(c.served, reply.Conn)
		}
	}
}

func (c *Checker) receiveRequest(req *contract.Request) {
	if f := req.Fetch; f != nil && req.Conn != contract.LoopbackConn &&
		(len(f.Partitions) == 0 || f.Partitions[0].TopicID != stream.MetadataTopic) {
		c.served[req.Conn] = f
		c.trackPositions(req)
	}
	if alter, ok := req.Body.(*kmsg.AlterReplicaLogDirsRequest); ok {
		for _, dir := range alter.Dirs {
			for _, t := range dir.Topics {
				for _, p := range t.Partitions {
					c.placements[placement{t.Topic, p, strings.TrimRight(dir.Dir, "/")}] = true
				}
			}
		}
	}
}

func (c *Checker) receiveResponse(ev *contract.Event) {
	from, fetched := c.fetches[ev.Call]
	delete(c.fetches, ev.Call)
	switch resp := ev.Answer.(type) {
	case *kmsg.FetchResponse:
		if fetched && resp.ErrorCode == 0 {
			c.receiveFetched(from, resp)
		}
	case *kmsg.AlterPartitionResponse:
		c.receiveDecision(resp)
	case *kmsg.AssignReplicasToDirsResponse:
		for _, r := range c.replicas {
			if r.assignment == ev.Call && resp.ErrorCode == 0 {
				r.assignment = 0
			}
		}
	}
	if ev.Call == c.proposing {
		c.proposing, c.proposedAt = 0, c.now
	}
}

// send checks the requests and jobs of the current step.
func (c *Checker) send() {
	if id := c.step.Core.Quorum().Leader; id != c.controller {
		c.controller, c.connectedAt, c.connected = id, 0, false
	}
	for i := range c.step.Effects.Calls {
		call := &c.step.Effects.Calls[i]
		switch req := call.Body.(type) {
		case *kmsg.FetchRequest:
			if call.Lane.Fetches() {
				c.checkFetch(call, req)
			}
		case *kmsg.AlterPartitionRequest:
			c.checkProposals(call.ID, req)
		case *kmsg.AssignReplicasToDirsRequest:
			c.trackAssignments(call.ID, req)
		case *kmsg.BrokerHeartbeatRequest:
			if c.connectedAt == 0 && call.Node == c.controller {
				c.connectedAt = c.now
			}
		}
	}
	c.connected = c.connected || c.idle && c.proposing == 0 && c.connectedAt > 0 && c.now > c.connectedAt+reaction
	for i := range c.step.Effects.Jobs {
		if m := c.step.Effects.Jobs[i].Move; m != nil && m.Step == contract.MoveCopy {
			c.checkFutureCopy(m)
		}
		if job := c.step.Effects.Jobs[i].Tier; job != nil && job.Discard != nil {
			c.replica(job.Stream).verified = true
		}
	}
}

func (c *Checker) trackAssignments(call contract.CallID, req *kmsg.AssignReplicasToDirsRequest) {
	for _, dir := range req.Directories {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				c.replica(stream.ID{Topic: t.TopicID, Partition: p.Partition}).assignment = call
			}
		}
	}
}

// partitionID identifies a partition of a fetch, whose version has either the topic's name or its ID.
func (c *Checker) partitionID(name string, id record.UUID, partition int32) stream.ID {
	if id.IsZero() {
		if t, ok := c.image.Topic(name); ok {
			id = t.ID
		}
	}
	return stream.ID{Topic: id, Partition: partition}
}
