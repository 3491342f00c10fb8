package cluster

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/net/wire"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// peerLimits are those of lanes to other nodes.
var peerLimits = wire.PeerLimits{QueueMax: 64, AnswerMax: FrameMax, SetupMs: 2000, BackoffMs: 20, BackoffMaxMs: 500,
	IdleMs: 30_000}

// PeerLane is one lane of a process to another node: the machine of net/wire, and the connection that it has,
// if it has one.
type PeerLane struct {
	n     *Node
	life  uint32
	place int // in process.peers
	To    record.NodeID
	Lane  contract.Lane
	m     scenario.Peer
	Ch    *Channel
	fx    wire.PeerEffects
	armed Time // of the evPeer that is coming; 0: none

	transfer  transfer
	dequeued  Time // when a response last let a waiting request go out
	slowMoved Time // when bytes last arrived on any of its connections with limited bandwidth
}

// callPeer brings a call to another node on its way.
func (n *Node) callPeer(call *contract.Call) {
	p := n.P
	var l *PeerLane
	for _, other := range p.Peers {
		if other.To == call.Node && other.Lane == call.Lane {
			l = other
		}
	}
	if l == nil {
		var pool wire.Pool
		if call.Lane.Fetches() {
			pool = p.pool
		}
		l = &PeerLane{n: n, life: n.Life, place: len(p.Peers), To: call.Node, Lane: call.Lane,
			m: n.newPeer(call, pool)}
		p.Peers = append(p.Peers, l)
	}
	l.m.Call(n.mono(), call, &l.fx)
	l.carryOut()
}

// newPeer returns the machine for a call's lane. Only today's core has timeouts that grow, and
// verifies whom it reaches.
func (n *Node) newPeer(call *contract.Call, pool wire.Pool) scenario.Peer {
	limits := peerLimits
	if !n.P.Core.Released() {
		limits.SetupMaxMs = int64(n.Cfg.Timeouts.Setup.MaxMs)
		limits.TimeoutMaxMs = env.LaneTimeoutMaxMs(n.Cfg, call.Lane)
	}
	m := n.P.Core.NewPeer(n.Name, limits, pool)
	if today, ok := m.(*wire.Peer); ok {
		today.Expect(n.P.View.ClusterID, call.Node)
	}
	return m
}

// cancelCalls ends the calls that the core no longer waits for.
func (n *Node) cancelCalls(cancels []contract.Cancel) {
	for _, c := range cancels {
		for _, l := range n.P.Peers {
			if today, ok := l.m.(*wire.Peer); ok && l.To == c.Node && l.Lane == c.Lane {
				today.Cancel(n.mono(), c.ID, &l.fx)
				l.carryOut()
			}
		}
	}
}

// carryOut does what the machine wants.
func (l *PeerLane) carryOut() {
	fx, w := l.fx, l.n.W
	l.fx = wire.PeerEffects{}
	if fx.Hangup && l.Ch != nil {
		l.Ch.Reset(w.network.IntN(2) == 0)
		l.Ch.Net.Learn(simnet.Client)
		l.Ch = nil
	}
	if fx.Dial != "" {
		addr := resolve(l.n, fx.Dial)
		l.Ch = w.Dial(l, fmt.Sprintf("%s-%v", l.n.Name, l.Lane), addr)
		l.Ch.From, l.Ch.fromLife, l.Ch.misrouted, l.transfer = l.n, l.life, addr != fx.Dial, transfer{}
	}
	l.transfer.handshakeDone = l.transfer.handshakeDone || fx.Up
	if len(fx.Write) > 0 && l.Ch != nil { // else it was for a connection that is given up
		l.Ch.Send(simnet.Client, fx.Write)
		Spoil(fx.Write)
	}
	for _, a := range fx.Answers { // each comes when it likes
		w.After(w.Opt.Core.Draw(&l.n.RNG), Event{Kind: EvCore, Who: l.n.ID, Life: l.life, Core: w.eventOf(a.Event())})
	}
	if l.fx.Write == nil && l.fx.Answers == nil { // their memory serves again
		l.fx.Write, l.fx.Answers = fx.Write[:0], fx.Answers[:0]
	}
	if due, ok := l.m.Due(); ok {
		at := max(w.Now, l.n.P.started+Time(due))
		if l.armed == 0 || at < l.armed {
			l.armed = at
			w.At(Event{Kind: EvPeer, At: at, Who: l.n.ID, Life: l.life, N: uint64(l.place)})
		}
	}
}

// due is called when something may be: a time that was moved is waited for anew.
func (l *PeerLane) due(at Time) {
	if l.armed > at {
		return
	}
	l.armed = 0
	l.m.Timeout(l.n.mono(), &l.fx)
	l.checkTimeout()
	l.carryOut()
}

// Connected tells how an attempt to connect ended.
func (l *PeerLane) Connected(ch *Channel, ok bool) {
	if l.Ch != ch {
		return
	}
	if ok {
		l.m.Connected(l.n.mono(), &l.fx)
	} else {
		l.Ch = nil
		l.m.Lost(l.n.mono(), "refused", &l.fx)
	}
	l.carryOut()
}

// Arrived takes bytes of answers.
func (l *PeerLane) Arrived(ch *Channel, p []byte) {
	if l.Ch != ch {
		return
	}
	l.m.Received(l.n.mono(), p, &l.fx)
	if ch.throttled {
		l.slowMoved = l.n.W.Now
	}
	if len(l.fx.Answers) > 0 && len(l.fx.Write) > 0 {
		l.dequeued = l.n.W.Now
	}
	l.transfer.received(l.n.W.Now, l.fx.Up ||
		slices.ContainsFunc(l.fx.Answers, func(a wire.PeerAnswer) bool { return !a.Receiving }))
	Spoil(p)
	l.carryOut()
}

// Lost tells that the connection is gone.
func (l *PeerLane) Lost(ch *Channel) {
	if l.Ch != ch {
		return
	}
	l.Ch = nil
	l.m.Lost(l.n.mono(), "reset", &l.fx)
	l.carryOut()
}
