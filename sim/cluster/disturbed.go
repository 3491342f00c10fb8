package cluster

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// This file decides when a partition is not required to make progress. Only faults on the nodes that the partition
// depends on justify a lack of progress.

// PartitionState is a partition's state in one metadata image.
type PartitionState struct {
	*image.Partition
	Topic string
	ID    stream.ID
}

func PlaceOf(t *image.Topic, partition int32) PartitionState {
	return PartitionState{t.Partitions[partition], t.Name, stream.ID{Topic: t.ID, Partition: partition}}
}

// hasCurrentEpoch reports whether the node is serving and has the same partition epoch as p, and therefore knows the
// same leader and ISR.
func (n *Node) hasCurrentEpoch(p PartitionState) bool {
	if !n.Serving() || n.P.View.Image == nil {
		return false
	}
	t, ok := n.P.View.Image.TopicByID(p.ID.Topic)
	return ok && int(p.ID.Partition) < len(t.Partitions) &&
		t.Partitions[p.ID.Partition].PartitionEpoch == p.PartitionEpoch
}

// LeaderIn returns the leader of a partition. It returns nil if there is none, or if that node has not started to lead.
func (w *World) LeaderIn(p PartitionState) *Node {
	if p.Leader < 1 || !w.Nodes[p.Leader-1].hasCurrentEpoch(p) {
		return nil
	}
	n := w.Nodes[p.Leader-1]
	if s, here := n.P.Core.Look(p.ID); !here || !s.Leading || s.Failed {
		return nil
	}
	return n
}

// acceptsWrites reports whether a partition has an active leader and enough in-sync replicas. Oracle L8 checks
// separately that a coordinator loads its log in time.
func (w *World) acceptsWrites(p PartitionState) bool {
	leader := w.LeaderIn(p)
	if leader == nil || config.InternalTopic(p.Topic) && !leader.P.Core.Coordinating(p.ID) {
		return false
	}
	s, _ := leader.P.Core.Look(p.ID)
	return len(p.Isr) >= min(int(s.MinInsync), len(p.Replicas))
}

// AnyReplicaUnreachable reports whether a replica outside the partition's ISR is down, paused or partitioned from the
// leader.
func (w *World) AnyReplicaUnreachable(p PartitionState) bool {
	for _, id := range p.Replicas {
		n := w.Nodes[id-1]
		if !slices.Contains(p.Isr, id) && (n.P == nil || max(n.PausedUntil, w.Cuts[n.ID][p.Leader-1]) > w.Now) {
			return true
		}
	}
	return false
}

// DisturbedUntil returns the latest time at which a fault may have kept the partitions from committing.
func (w *World) DisturbedUntil(places []PartitionState) Time {
	needed := make([]bool, len(w.Nodes))
	for _, p := range places {
		if !w.acceptsWrites(p) {
			return w.Now
		}
		for _, id := range p.Isr {
			needed[id-1] = true
		}
	}
	for _, n := range w.Nodes {
		if needed[n.ID] && slices.ContainsFunc(places, func(p PartitionState) bool { return !n.hasCurrentEpoch(p) }) {
			return w.Now
		}
	}
	// A leader waits for a replica that it has proposed for the ISR until the controller responds.
	underReplicated := slices.ContainsFunc(places, func(p PartitionState) bool { return len(p.Isr) < len(p.Replicas) })
	if underReplicated && !w.addQuorumNodes(needed) {
		return w.Now
	}
	for _, p := range places {
		if p.Topic == config.TransactionsTopic {
			w.LeaderIn(p).addMarkerTargets(needed)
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

// markerCall is a WriteTxnMarkers request in flight.
type markerCall struct {
	id   contract.CallID
	to   record.NodeID
	sent Time
}

// markerTimeout is how long a coordinator may wait for the response.
const markerTimeout = 5 * Second

// trackMarkerCalls updates the list of WriteTxnMarkers requests in flight.
func (n *Node) trackMarkerCalls(ev *contract.Event) {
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

// addMarkerTargets adds the nodes from which a coordinator awaits a WriteTxnMarkers response. Markers sent to a former
// leader go to the new one only after that request has failed.
func (n *Node) addMarkerTargets(needed []bool) {
	for _, c := range n.P.Watched.markers {
		needed[c.to-1] = needed[c.to-1] || n.W.Now <= c.sent+markerTimeout
	}
}

// addQuorumNodes adds the active controller to the needed nodes. It also adds the other voters, unless the needed nodes
// already form a majority. It reports whether there is an active controller.
func (w *World) addQuorumNodes(needed []bool) bool {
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

// disturbedUntil returns the time at which the faults of the node, and of its links to the given other nodes, end.
func (n *Node) disturbedUntil(others []bool) Time {
	w := n.W
	if !n.Serving() || n.P.Ends() || n.P.Withdrawn() || n.anyDirFailed() || blocksMarkers(n) ||
		n.Misrouted != nil {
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
		case l.Ch.broken: // The node has not noticed the broken connection yet.
			until = max(until, w.Now)
		case l.Ch.throttled:
			until = max(until, Time(l.Ch.Net.StalledUntil()), Time(l.Ch.Net.BusyUntil()))
		default:
			until = max(until, Time(l.Ch.Net.StalledUntil()))
		}
	}
	return until
}
