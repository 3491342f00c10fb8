package cluster

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// Pair is a state transition of a replica or a controller that a run has seen.
type Pair struct{ Of, From, To string }

// stateDown is the state of every replica and controller of a process that has ended.
const stateDown = "down"

// recordStates records the state transitions of a node's replicas and controller.
func (n *Node) recordStates() {
	if n.W.Cfg.Pairs == nil || !n.P.Booted || n.halts() {
		return
	}
	if n.states == nil {
		n.states = map[stream.ID]string{}
	}
	for _, id := range n.W.Replicas.On(n.Self()) {
		if now := n.stateOf(id); now != "" {
			n.states[id] = n.W.recordTransition("replica", n.states[id], now)
		}
	}
	if q := n.Quorum(); !q.Observer {
		n.role = n.W.recordTransition("controller", n.role, q.Role.String())
	}
}

// halts reports whether the node halts in this step, after which its state no longer matters.
func (n *Node) halts() bool {
	return slices.ContainsFunc(n.P.Fx.Halts, func(h contract.Halt) bool { return h.Scope == contract.HaltNode })
}

// stateOf describes a replica's role, its ISR membership, and whether it has uncommitted records. It returns "" if the
// node has no such replica.
func (n *Node) stateOf(id stream.ID) string {
	s, here := n.P.Core.Look(id)
	p := oracle.PartitionIn(n.P.View.Image, id)
	if !here || p == nil {
		return ""
	}
	tail := ""
	if s.HighWatermark < s.LogEnd {
		tail = ", with a tail"
	}
	member := slices.Contains(p.Isr, n.Self())
	switch {
	case s.Failed:
		return "failed"
	case s.Leading && len(p.Isr) == len(p.Replicas):
		return "leads all" + tail
	case s.Leading:
		return "leads some" + tail
	case p.Leader == record.NoNode && member:
		return "in sync, without a leader" + tail
	case p.Leader == record.NoNode:
		return "without a leader" + tail
	case member:
		return "in sync" + tail
	}
	return "behind" + tail
}

func (w *World) recordTransition(of, was, now string) string {
	if was != now {
		w.Cfg.Pairs[Pair{of, was, now}] = true
	}
	return now
}

// recordProcessEnd records the transitions caused by the end of a process.
func (n *Node) recordProcessEnd() {
	if n.W.Cfg.Pairs == nil {
		return
	}
	for id, was := range n.states { // any order: the result is a set
		n.states[id] = n.W.recordTransition("replica", was, stateDown)
	}
	if n.role != "" {
		n.role = n.W.recordTransition("controller", n.role, stateDown)
	}
}
