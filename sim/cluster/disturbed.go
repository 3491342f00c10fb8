package cluster

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// What excuses a partition that does not get on: faults of the nodes that it needs, and of no others.

// Place is a partition as some metadata have it.
type Place struct {
	*image.Partition
	Topic string
	ID    stream.ID
}

func PlaceOf(t *image.Topic, partition int32) Place {
	return Place{t.Partitions[partition], t.Name, stream.ID{Topic: t.ID, Partition: partition}}
}

// knows reports whether a node serves, and has the same leader and ISR of a partition.
func (n *Node) knows(p Place) bool {
	if !n.Serving() || n.P.View.Image == nil {
		return false
	}
	t, ok := n.P.View.Image.TopicByID(p.ID.Topic)
	return ok && int(p.ID.Partition) < len(t.Partitions) &&
		t.Partitions[p.ID.Partition].PartitionEpoch == p.PartitionEpoch
}

// LeaderIn returns the leader of a partition; nil if it has none, or one that has not begun.
func (w *World) LeaderIn(p Place) *Node {
	if p.Leader < 1 || !w.Nodes[p.Leader-1].knows(p) {
		return nil
	}
	n := w.Nodes[p.Leader-1]
	if s, here := n.P.Core.Look(p.ID); !here || !s.Leading || s.Failed {
		return nil
	}
	return n
}

// takesWrites reports whether a partition has its leader and enough replicas in sync. That a
// coordinator loads its log in time is asked elsewhere (L8).
func (w *World) takesWrites(p Place) bool {
	leader := w.LeaderIn(p)
	if leader == nil || config.InternalTopic(p.Topic) && !leader.P.Core.Coordinating(p.ID) {
		return false
	}
	s, _ := leader.P.Core.Look(p.ID)
	return len(p.Isr) >= min(int(s.MinInsync), len(p.Replicas))
}

// IsAnyAway reports whether a replica outside a partition's ISR is down, asleep or cut off from the leader.
func (w *World) IsAnyAway(p Place) bool {
	for _, id := range p.Replicas {
		n := w.Nodes[id-1]
		if !slices.Contains(p.Isr, id) && (n.P == nil || max(n.PausedUntil, w.Cuts[n.ID][p.Leader-1]) > w.Now) {
			return true
		}
	}
	return false
}

// DisturbedUntil is when a fault last may have kept some partitions from committing.
func (w *World) DisturbedUntil(places []Place) Time {
	needed := make([]bool, len(w.Nodes))
	for _, p := range places {
		if !w.takesWrites(p) {
			return w.Now
		}
		for _, id := range p.Isr {
			needed[id-1] = true
		}
	}
	for _, n := range w.Nodes {
		if needed[n.ID] && slices.ContainsFunc(places, func(p Place) bool { return !n.knows(p) }) {
			return w.Now
		}
	}
	// A leader waits for a replica that it has proposed for the ISR, until the controller answers.
	short := slices.ContainsFunc(places, func(p Place) bool { return len(p.Isr) < len(p.Replicas) })
	if short && !w.needQuorum(needed) {
		return w.Now
	}
	for _, p := range places {
		if p.Topic == config.TransactionsTopic {
			w.LeaderIn(p).needMarked(needed)
		}
	}
	until := w.Healed
	for _, n := range w.Nodes {
		if needed[n.ID] {
			until = max(until, n.disturbedUntil(needed))
		}
	}
	return min(until, w.Now)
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
func (n *Node) noteMarkers(ev *contract.Event) {
	calls := &n.P.Watched.markers
	if ev.Kind == contract.EvAnswered {
		*calls = slices.DeleteFunc(*calls, func(c markerCall) bool { return c.id == ev.Call })
	}
	for i := range n.P.Fx.Calls {
		if call := &n.P.Fx.Calls[i]; call.Lane == contract.LaneMarkers {
			*calls = append(*calls, markerCall{call.ID, call.Node, n.W.Now})
		}
	}
}

// needMarked adds the nodes from which a coordinator awaits an answer to markers. One that
// went to a former leader is sent to the next only when that call has failed.
func (n *Node) needMarked(needed []bool) {
	for _, c := range n.P.Watched.markers {
		needed[c.to-1] = needed[c.to-1] || n.W.Now <= c.sent+markerPatience
	}
}

// needQuorum adds the active controller to the nodes that are needed, and the other voters unless it has
// a majority among them. It reports whether there is one.
func (w *World) needQuorum(needed []bool) bool {
	active := w.QuorumLeader()
	if active == nil {
		return false
	}
	needed[active.ID] = true
	voters, have := w.Voters(), 0
	for _, n := range voters {
		if needed[n.ID] {
			have++
		}
	}
	for _, n := range voters {
		needed[n.ID] = needed[n.ID] || 2*have <= len(voters)
	}
	return true
}

// disturbedUntil is when the faults end of a node, and of its ways to some others.
func (n *Node) disturbedUntil(others []bool) Time {
	w := n.W
	if !n.Serving() || n.P.Ends() || n.anyDirFailed() || blocksMarkers(n) || n.Misrouted != nil {
		return w.Now
	}
	until := max(n.P.started, n.PausedUntil, n.SlowUntil+SlowMost, n.RoomAt, n.Shut[0], n.Shut[1], w.LossyUntil)
	until = max(until, n.Bottleneck.Until)
	for i, needed := range others {
		if needed {
			until = max(until, w.Cuts[n.ID][i])
		}
	}
	for _, l := range n.P.Peers {
		switch {
		case l.Ch == nil || l.To < 1 || !others[l.To-1]:
		case l.Ch.broken: // and the node has not learned of it
			until = max(until, w.Now)
		case l.Ch.throttled:
			until = max(until, Time(l.Ch.Net.StalledUntil()), Time(l.Ch.Net.BusyUntil()))
		default:
			until = max(until, Time(l.Ch.Net.StalledUntil()))
		}
	}
	return until
}
