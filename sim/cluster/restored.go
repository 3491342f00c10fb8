package cluster

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Restored tells the oracles that replicas of a stopped node are about to be replaced with an earlier or
// an empty copy.
func (w *World) Restored(n *Node, ids []stream.ID) {
	w.Replicas.Restored(n.Self(), ids)
	n.Logs.DirLost(ids)
	if w.outdatedIn == nil {
		w.outdatedIn = map[stream.ID]int64{}
	}
	n.Outdated, n.outdatedBy = append(n.Outdated, ids...), len(n.Incarnations)
}

// followRestores takes the replicas off Node.Outdated that are in sync again.
func (w *World) followRestores(img *image.Image) {
	for _, n := range w.Nodes {
		b, ok := img.Broker(n.Self())
		if len(n.Outdated) == 0 || !ok || !slices.Contains(n.Incarnations[n.outdatedBy:], b.Incarnation) {
			continue
		}
		n.Outdated = slices.DeleteFunc(n.Outdated, func(id stream.ID) bool {
			w.outdatedIn[id] = int64(w.Events)
			t, ok := img.TopicByID(id.Topic)
			return !ok || t.Partitions[id.Partition].Leader != record.NoNode &&
				slices.Contains(t.Partitions[id.Partition].Isr, n.Self())
		})
	}
}

// AwaitsOperator reports whether a partition may stay offline until an operator accepts data loss: one
// of its replicas was restored or wiped, and no other replica is eligible.
func (w *World) AwaitsOperator(p Place) bool {
	outdated := func(id record.NodeID) bool { return slices.Contains(w.Nodes[id-1].Outdated, p.ID) }
	current := func(id record.NodeID) bool { return !outdated(id) }
	return p.Leader == record.NoNode && slices.ContainsFunc(p.Replicas, outdated) &&
		!slices.ContainsFunc(slices.Concat(p.Isr, p.Elr), current)
}

// OutdatedSince reports whether a replica of a partition has been outdated at or after an event. A wiped
// replica returns KAFKA_STORAGE_ERROR until it has a leader to copy from.
func (w *World) OutdatedSince(topic string, partition int32, event int64) bool {
	if w.outdatedIn == nil {
		return false
	}
	t, ok := w.Newest.Topic(topic)
	if !ok {
		return false
	}
	id := stream.ID{Topic: t.ID, Partition: partition}
	return w.outdatedIn[id] >= event ||
		slices.ContainsFunc(w.Nodes, func(n *Node) bool { return slices.Contains(n.Outdated, id) })
}
