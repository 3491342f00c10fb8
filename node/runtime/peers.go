package runtime

import (
	"context"
	"fmt"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/net/sasl"
	"odradek/net/tcp"
	"odradek/net/wire"
)

// The limits of connections to other nodes.
const (
	// laneReasonsMax is how many different reasons are logged during one outage of a lane.
	laneReasonsMax = 8
	// laneBackoff and laneBackoffMax are those of Kafka's own connections among nodes.
	laneBackoff    = 50 * time.Millisecond
	laneBackoffMax = 500 * time.Millisecond
	// answerRoom is what an answer may have beside its records; answers without records fit into it.
	answerRoom = 8 << 20
)

// peers are the connections to other nodes: one for each node and lane, made when there is something to say.
type peers struct {
	n *Node

	mu    sync.Mutex
	lanes map[laneID]*peerLane
	ended bool
}

type laneID struct {
	node record.NodeID
	lane contract.Lane
}

// peerLane is one connection and what is told of it.
type peerLane struct {
	*tcp.Lane
	mu      sync.Mutex
	known   bool // up says how the last attempt went
	up      bool
	lost    int64
	reasons []string // logged since the lane was last up
}

// PeerState is one connection to another node, for operators.
type PeerState struct {
	Node record.NodeID
	Lane contract.Lane
	Up   bool
	Lost int64 // how often it broke or could not be made
}

// call sends what the core asks of other nodes, and of this one.
func (n *Node) call() {
	for i := range n.fx.Calls {
		if call := &n.fx.Calls[i]; call.Node == n.cfg.NodeID {
			n.mailbox.put([]contract.Event{n.loopback.Request(call)})
		} else {
			n.peers.call(*call)
		}
	}
	for _, c := range n.fx.Cancels {
		n.peers.cancel(c)
	}
}

// cancel ends a call that the core no longer waits for.
func (p *peers) cancel(c contract.Cancel) {
	p.mu.Lock()
	l := p.lanes[laneID{c.Node, c.Lane}]
	p.mu.Unlock()
	if l != nil {
		l.Cancel(c.ID)
	}
}

// call is called by whoever attends the mailbox; it does not wait.
func (p *peers) call(call contract.Call) {
	id := laneID{call.Node, call.Lane}
	p.mu.Lock()
	l := p.lanes[id]
	if l == nil && !p.ended {
		l = p.n.newLane(id)
		p.lanes[id] = l
	}
	p.mu.Unlock()
	if l == nil {
		p.n.answered([]wire.PeerAnswer{{Call: call.ID}})
		return
	}
	l.Call(&call)
}

// answered ends calls.
func (n *Node) answered(answers []wire.PeerAnswer) {
	events := make([]contract.Event, len(answers))
	for i, a := range answers {
		events[i] = a.Event()
	}
	if !n.mailbox.submit(events) {
		n.release(events)
	}
}

func (n *Node) newLane(id laneID) *peerLane {
	l := new(peerLane)
	var frames *tcp.Frames
	if id.lane.Fetches() { // what comes there goes to a log's file at once
		frames = n.frames
	}
	l.Lane = tcp.NewLane(tcp.LaneConfig{
		ClientID:  fmt.Sprintf("node-%d-%s", n.cfg.NodeID, id.lane),
		ClusterID: n.view.ClusterID,
		Node:      id.node,
		Limits:    laneLimits(n.cfg, id.lane),
		Frames:    frames,
		Dial:      n.around.Dial,
		Protect:   n.protect(id.lane),
		Login:     n.guard.ownCredentials(listenerOf(n.cfg, id.lane)),
		Now:       func() contract.Instant { return n.now().Mono },
		Answer:    n.answered,
		Changed:   func(up bool, addr, reason string) { n.laneChanged(id, l, up, addr, reason) },
		Rejects: func(addr, reason string) {
			n.log.Warn("node rejects requests", "node", int(id.node), "lane", id.lane.String(), "address", addr,
				"reason", reason,
				"hint", "unless an election is in progress, check that this address leads to that node")
		},
	})
	return l
}

// laneLimits sets no limit on the queue, because the core already limits its calls of each kind.
func laneLimits(cfg *config.Node, lane contract.Lane) wire.PeerLimits {
	return wire.PeerLimits{QueueMax: math.MaxInt, AnswerMax: answerMax(cfg, lane),
		SetupMs: int64(cfg.Timeouts.Setup.FirstMs), SetupMaxMs: int64(cfg.Timeouts.Setup.MaxMs),
		TimeoutMaxMs: env.LaneTimeoutMaxMs(cfg, lane), IdleMs: min(cfg.MaxIdleMs, maxIdleMs),
		BackoffMs: laneBackoff.Milliseconds(), BackoffMaxMs: laneBackoffMax.Milliseconds()}
}

// protect returns what secures a lane's connections in the same way as this node's listener of the
// same name.
func (n *Node) protect(lane contract.Lane) func(tcp.DialFunc) tcp.DialFunc {
	if n.around.Dial != nil {
		return nil
	}
	name := listenerOf(n.cfg, lane)
	return func(plain tcp.DialFunc) tcp.DialFunc {
		dial := plain
		if by := n.guard.listeners()[name]; by != nil && by.broken != nil {
			return func(context.Context, string) (net.Conn, error) { return nil, by.broken }
		} else if by != nil && by.TLS != nil {
			dial = func(ctx context.Context, addr string) (net.Conn, error) { return by.TLS.Dial(ctx, addr, plain) }
		}
		return sasl.Before(n.guard.ownCredentials(name), dial)
	}
}

// answerMax bounds an answer: what is asked for, and as much as a batch beyond that may have, which comes whole all the same.
func answerMax(cfg *config.Node, l contract.Lane) int {
	asked := 0
	switch {
	case l == contract.LaneQuorum:
		asked = int(cfg.Quorum.FetchMaxBytes) + int(cfg.RequestMaxBytes) // earlier releases did not limit a batch
	case l.Fetches(), l == contract.LaneMend:
		asked = int(cfg.Replication.ResponseMaxBytes) + int(cfg.RequestMaxBytes)
	}
	return asked + answerRoom
}

// laneChanged writes a line when a connection comes or goes, or fails for a new reason; not for
// each attempt that fails.
func (n *Node) laneChanged(id laneID, l *peerLane, up bool, addr, reason string) {
	l.mu.Lock()
	changed := !l.known || l.up != up
	l.known, l.up = true, up
	if up {
		l.reasons = nil
	} else if l.lost++; len(l.reasons) < laneReasonsMax && !slices.Contains(l.reasons, reason) {
		changed, l.reasons = true, append(l.reasons, reason)
	}
	l.mu.Unlock()
	switch {
	case !changed:
	case up:
		n.log.Info("node connected", "node", int(id.node), "lane", id.lane.String(), "address", addr)
	default:
		n.log.Warn("node not reached", "node", int(id.node), "lane", id.lane.String(), "address", addr, "reason", reason)
	}
}

// stop ends all connections; every call that is under way ends without an answer.
func (p *peers) stop() {
	p.mu.Lock()
	p.ended = true
	lanes := make([]*peerLane, 0, len(p.lanes))
	for _, l := range p.lanes { // any order: each on its own
		lanes = append(lanes, l)
	}
	p.mu.Unlock()
	for _, l := range lanes {
		l.Stop()
	}
}

// Peers returns the connections to other nodes, by node and lane.
func (n *Node) Peers() (out []PeerState) {
	p := &n.peers
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, l := range p.lanes { // any order: sorted below
		l.mu.Lock()
		out = append(out, PeerState{Node: id.node, Lane: id.lane, Up: l.up, Lost: l.lost})
		l.mu.Unlock()
	}
	slices.SortFunc(out, func(a, b PeerState) int {
		if a.Node != b.Node {
			return int(a.Node - b.Node)
		}
		return int(a.Lane) - int(b.Lane)
	})
	return out
}
