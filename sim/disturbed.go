package sim

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// What excuses a partition that does not get on: faults of the nodes that it needs, and of no others.

// place is a partition as some metadata have it.
type place struct {
	*image.Partition
	topic string
	id    stream.ID
}

func placeOf(t *image.Topic, partition int32) place {
	return place{t.Partitions[partition], t.Name, stream.ID{Topic: t.ID, Partition: partition}}
}

// knows reports whether a node serves, and has the same leader and ISR of a partition.
func (n *node) knows(p place) bool {
	if !n.serving() || n.p.view.Image == nil {
		return false
	}
	t, ok := n.p.view.Image.TopicByID(p.id.Topic)
	return ok && int(p.id.Partition) < len(t.Partitions) &&
		t.Partitions[p.id.Partition].PartitionEpoch == p.PartitionEpoch
}

// leaderIn returns the leader of a partition; nil if it has none, or one that has not begun.
func (w *World) leaderIn(p place) *node {
	if p.Leader < 1 || !w.nodes[p.Leader-1].knows(p) {
		return nil
	}
	n := w.nodes[p.Leader-1]
	if s, here := n.p.core.Look(p.id); !here || !s.Leading || s.Failed {
		return nil
	}
	return n
}

// takesWrites reports whether a partition has its leader and enough replicas in sync. That a
// coordinator loads its log in time is asked elsewhere (L8).
func (w *World) takesWrites(p place) bool {
	leader := w.leaderIn(p)
	if leader == nil || config.InternalTopic(p.topic) && !leader.p.core.Coordinating(p.id) {
		return false
	}
	s, _ := leader.p.core.Look(p.id)
	return len(p.Isr) >= min(int(s.MinInsync), len(p.Replicas))
}

// isAnyAway reports whether a replica outside a partition's ISR is down, asleep or cut off from the leader.
func (w *World) isAnyAway(p place) bool {
	for _, id := range p.Replicas {
		n := w.nodes[id-1]
		if !slices.Contains(p.Isr, id) && (n.p == nil || max(n.pausedUntil, w.cuts[n.id][p.Leader-1]) > w.now) {
			return true
		}
	}
	return false
}

// disturbedUntil is when a fault last may have kept some partitions from committing.
func (w *World) disturbedUntil(places []place) Time {
	needed := make([]bool, len(w.nodes))
	for _, p := range places {
		if !w.takesWrites(p) {
			return w.now
		}
		for _, id := range p.Isr {
			needed[id-1] = true
		}
	}
	for _, n := range w.nodes {
		if needed[n.id] && slices.ContainsFunc(places, func(p place) bool { return !n.knows(p) }) {
			return w.now
		}
	}
	// A leader waits for a replica that it has proposed for the ISR, until the controller answers.
	short := slices.ContainsFunc(places, func(p place) bool { return len(p.Isr) < len(p.Replicas) })
	if short && !w.needQuorum(needed) {
		return w.now
	}
	for _, p := range places {
		if p.topic == config.TransactionsTopic {
			w.leaderIn(p).needMarked(needed)
		}
	}
	until := w.healed
	for _, n := range w.nodes {
		if needed[n.id] {
			until = max(until, n.disturbedUntil(needed))
		}
	}
	return min(until, w.now)
}

// markerCall is a request with markers that is not answered yet.
type markerCall struct {
	id   contract.CallID
	to   record.NodeID
	sent Time
}

// markerPatience is how long a coordinator may wait for its answer.
const markerPatience = 5 * Second

// noteMarkers keeps the list of them.
func (n *node) noteMarkers(ev *contract.Event) {
	calls := &n.p.watched.markers
	if ev.Kind == contract.EvAnswered {
		*calls = slices.DeleteFunc(*calls, func(c markerCall) bool { return c.id == ev.Call })
	}
	for i := range n.p.fx.Calls {
		if call := &n.p.fx.Calls[i]; call.Lane == contract.LaneMarkers {
			*calls = append(*calls, markerCall{call.ID, call.Node, n.w.now})
		}
	}
}

// needMarked adds the nodes from which a coordinator awaits an answer to markers. One that
// went to a former leader is sent to the next only when that call has failed.
func (n *node) needMarked(needed []bool) {
	for _, c := range n.p.watched.markers {
		needed[c.to-1] = needed[c.to-1] || n.w.now <= c.sent+markerPatience
	}
}

// needQuorum adds the active controller to the nodes that are needed, and the other voters unless it has
// a majority among them. It reports whether there is one.
func (w *World) needQuorum(needed []bool) bool {
	active := w.quorumLeader()
	if active == nil {
		return false
	}
	needed[active.id] = true
	voters, have := w.voters(), 0
	for _, n := range voters {
		if needed[n.id] {
			have++
		}
	}
	for _, n := range voters {
		needed[n.id] = needed[n.id] || 2*have <= len(voters)
	}
	return true
}

// disturbedUntil is when the faults end of a node, and of its ways to some others.
func (n *node) disturbedUntil(others []bool) Time {
	w := n.w
	if !n.serving() || n.p.ends() || n.anyDirFailed() {
		return w.now
	}
	until := max(n.p.started, n.pausedUntil, n.slowUntil+slowMost, n.roomAt, n.shut[0], n.shut[1], w.lossyUntil)
	for i, needed := range others {
		if needed {
			until = max(until, w.cuts[n.id][i])
		}
	}
	for _, l := range n.p.peers {
		switch {
		case l.ch == nil || !others[l.to-1]:
		case l.ch.broken: // and the node has not learned of it
			until = max(until, w.now)
		default:
			until = max(until, Time(l.ch.net.StalledUntil()))
		}
	}
	return until
}
