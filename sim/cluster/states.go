package cluster

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Pair is a change that a run has seen: of a replica, or of a controller, from one state to another.
type Pair struct{ Of, From, To string }

// isDown is the state of whatever a process had when it ended.
const isDown = "down"

// noteStates takes down how the states of a node's replicas and of its controller have changed.
func (n *Node) noteStates() {
	if n.W.Cfg.Pairs == nil || !n.P.Booted || n.halts() {
		return
	}
	if n.states == nil {
		n.states = map[stream.ID]string{}
	}
	for _, id := range n.W.Replicas.On(n.Self()) {
		if now := n.stateOf(id); now != "" {
			n.states[id] = n.W.changes("replica", n.states[id], now)
		}
	}
	if q := n.Quorum(); !q.Observer {
		n.role = n.W.changes("controller", n.role, q.Role.String())
	}
}

// halts reports whether the node gives up: of what it knows nothing counts any more.
func (n *Node) halts() bool {
	return slices.ContainsFunc(n.P.Fx.Halts, func(h contract.Halt) bool { return h.Scope == contract.HaltNode })
}

// stateOf says of a replica whether it leads, who is in sync, and whether it has records that are not committed; "": it is not here.
func (n *Node) stateOf(id stream.ID) string {
	s, here := n.P.Core.Look(id)
	img := n.P.View.Image
	if !here || img == nil {
		return ""
	}
	t, ok := img.TopicByID(id.Topic)
	if !ok || int(id.Partition) >= len(t.Partitions) {
		return ""
	}
	p := t.Partitions[id.Partition]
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

func (w *World) changes(of, was, now string) string {
	if was != now {
		w.Cfg.Pairs[Pair{of, was, now}] = true
	}
	return now
}

// forgetStates takes down that a process has ended.
func (n *Node) forgetStates() {
	if n.W.Cfg.Pairs == nil {
		return
	}
	for id, was := range n.states { // any order: a set
		n.states[id] = n.W.changes("replica", was, isDown)
	}
	if n.role != "" {
		n.role = n.W.changes("controller", n.role, isDown)
	}
}
