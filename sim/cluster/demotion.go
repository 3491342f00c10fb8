package cluster

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// This file has the host's part in a withdrawal, and gives the oracles their input about demotions.

// Withdrawn reports whether the core sends its clients to other brokers.
func (p *process) Withdrawn() bool {
	if p.Core.Released() || !p.Booted {
		return false
	}
	s := p.Core.Demotion()
	return s != nil && s.Withdrawn
}

// followWithdrawal tells the connections whether the broker is withdrawn, and resets those of clients when that begins.
func (n *Node) followWithdrawal() {
	p := n.P
	if p.env == nil || p.env.Withdrawn == p.Withdrawn() {
		return
	}
	env := *p.env
	env.Withdrawn = p.Withdrawn()
	p.env = &env
	if env.Withdrawn {
		n.W.Reach(mark.Withdrawn)
		n.resetClients()
	}
}

func (n *Node) resetClients() {
	for _, ch := range n.W.Links {
		if ch.Node == n && ch.Taken && ch.Life == n.Life && ch.From == nil && !ch.control {
			ch.Server.reset()
		}
	}
}

func (c *serverConn) reset() {
	c.Close()
	c.ch.Reset(true)
}

func (p *process) fitness() oracle.Fitness {
	if p.Core.Released() || !p.Booted {
		return oracle.Fitness{}
	}
	v := p.Core.Verdict()
	f := oracle.Fitness{Demoted: v.Demoted, Overloaded: v.Overload != nil, HandsOver: p.Core.HandsOver()}
	if f.Demoted != nil {
		f.MinISR = func(img *image.Image, topic string, of *image.Partition) int {
			t := p.topicAt(img, topic)
			return t.MinInsyncFor(len(of.Replicas) - len(of.Adding))
		}
	}
	return f
}

// Fitness returns the demotion that the active controller enforces.
func (w *World) Fitness() oracle.Fitness {
	if n := w.QuorumLeader(); n != nil {
		return n.P.fitness()
	}
	return oracle.Fitness{}
}

// LastDemotion returns the last time at which one of the brokers was demoted, or 0.
func (w *World) LastDemotion(brokers []record.NodeID) (at Time) {
	for _, id := range brokers {
		at = max(at, w.Nodes[id-1].demotedAt)
	}
	return at
}

// trackDemotion records that the demotion of this node's controller is still in force.
func (n *Node) trackDemotion() {
	f := n.lastStep().Fitness
	if f.Overloaded {
		n.W.Reach(mark.DemotionUndone)
	}
	if f.HandsOver {
		n.W.Reach(mark.HandoverPrepared)
	}
	for d := range f.Demoted.All() {
		n.W.Reach(mark.Demoted)
		if d.Next != nil {
			n.W.Reach(mark.SeveralDemoted)
		}
		n.W.Nodes[d.Broker-1].demotedAt, n.W.DemotedAt = n.W.Now, n.W.Now
	}
}

// checkDemotions passes the last step to the oracle demotion.
func (c *controllerModel) checkDemotions(n *Node) {
	w := n.W
	if c.working == nil || w.Alone() {
		c.demotions = nil
		return
	}
	if c.demotions == nil {
		c.demotions = oracle.NewDemotions(findings{w})
	}
	state := oracle.ControllerState{Now: w.Now, FaultsEnd: w.Healed, Working: c.working,
		MayDisable: w.Mixed() ||
			slices.ContainsFunc(w.Opt.Nodes, func(o scenario.NodeOptions) bool { return o.Kafkas })}
	if w.Phase == PhaseSafety {
		state.FaultsEnd = w.Now
	}
	c.demotions.Observe(n.lastStep(), state)
}
