package cluster

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Restored notifies the oracles that replicas of a stopped node are about to be replaced with an earlier or an empty
// copy.
func (w *World) Restored(n *Node, ids []stream.ID) {
	w.Replicas.Restored(n.Self(), ids)
	n.Logs.DirLost(ids)
	n.Outdated, n.outdatedBy = append(n.Outdated, ids...), len(n.Incarnations)
}

// markNewReplicasOutdated adds to Node.Outdated the replicas that were assigned to the node's previous registration,
// but that were not yet in the metadata at the time of the restore. The controller cannot know that these replicas
// never held a record.
func markNewReplicasOutdated(n *Node, img *image.Image) {
	for t := range img.Topics() {
		before, known := n.RestoredAt.TopicByID(t.ID)
		for i, p := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			if (!known || i >= len(before.Partitions)) && slices.Contains(p.Replicas, n.Self()) &&
				!slices.Contains(n.Outdated, id) {
				n.Outdated = append(n.Outdated, id)
			}
		}
	}
}

// updateOutdatedReplicas removes the replicas that are in sync again from Node.Outdated.
func (w *World) updateOutdatedReplicas(img *image.Image) {
	for _, n := range w.Nodes {
		b, ok := img.Broker(n.Self())
		if n.RestoredAt != nil && ok {
			markNewReplicasOutdated(n, img)
		}
		if len(n.Outdated) == 0 && n.RestoredAt == nil || !ok ||
			!slices.Contains(n.Incarnations[n.outdatedBy:], b.Incarnation) {
			continue
		}
		n.RestoredAt = nil
		n.Outdated = slices.DeleteFunc(n.Outdated, func(id stream.ID) bool {
			t, ok := img.TopicByID(id.Topic)
			return !ok || t.Partitions[id.Partition].Leader != record.NoNode &&
				slices.Contains(t.Partitions[id.Partition].Isr, n.Self())
		})
	}
}

// AwaitsOperator reports whether a partition may stay offline until an operator accepts data loss: one
// of its replicas was restored or wiped, and no other replica is eligible.
func (w *World) AwaitsOperator(p PartitionState) bool {
	outdated := func(id record.NodeID) bool { return slices.Contains(w.Nodes[id-1].Outdated, p.ID) }
	current := func(id record.NodeID) bool { return !outdated(id) }
	return p.Leader == record.NoNode && slices.ContainsFunc(p.Replicas, outdated) &&
		!slices.ContainsFunc(slices.Concat(p.Isr, p.Elr), current)
}

// detectSecondCluster detects that a wiped controller with --standalone has started a second cluster. It may do that if
// no other controller responds. Until that node halts, the quorum oracles ignore it, and check that no node with the
// original cluster's records follows it.
func detectSecondCluster(n *Node) {
	if trackSecondClusterCopy(n); n.CopiedFork {
		return
	}
	// A core that halts during startup has no quorum state.
	if !n.MayFork && !n.Forked || !n.P.Booted || n.lastStep().Event.Kind == contract.EvBoot && n.halts() {
		return
	}
	q, wasEmpty := n.Quorum(), n.emptyLog
	n.emptyLog = q.LogEnd == 0
	n.forkCommitted = n.Forked && (n.forkCommitted || !q.Observer && q.HighWatermark > 0)
	if q.Role == quorum.Follower && (n.emptyLog || q.Observer && (wasEmpty || n.Forked && !n.forkCommitted)) {
		n.Forked = false // it joined the original cluster before it committed anything of its own
		return
	}
	if !n.Forked && q.Observer && n.W.Quorum.Stores(n.Self(), 0) {
		n.MayFork = false // its disk has the original cluster's log
	}
	if n.Forked || q.Observer {
		return
	}
	if n.Forked = !n.W.Quorum.IsVoter(n.Self()); n.Forked {
		n.W.Quorum.Forked, n.W.hadSecondCluster = n.Self(), true
		n.W.Reach(mark.SecondCluster)
	}
}

// trackSecondClusterCopy detects that a node with an empty metadata log copies the log of a second cluster. The node
// then belongs to that cluster, and must not append the original cluster's records to the copy.
func trackSecondClusterCopy(n *Node) {
	w := n.W
	if !n.CopiedFork && (w.Quorum == nil || w.Quorum.Forked == 0 || n.Forked) || !n.P.Booted || n.halts() {
		return
	}
	q := n.Quorum()
	if q.Role != quorum.Follower {
		return
	}
	appends := slices.ContainsFunc(n.P.Fx.Disk, func(op contract.DiskOp) bool {
		return op.Stream == stream.Metadata && op.Kind == contract.DiskAppend
	})
	_, fetchesSnapshot := n.lastStep().Event.Answer.(*kmsg.FetchSnapshotResponse)
	switch second := w.Nodes[q.Leader-1].Forked; {
	case !n.CopiedFork:
		n.CopiedFork = second && (appends || fetchesSnapshot) && w.Quorum.EndOf(n.Self()) == 0
		n.Forked = n.CopiedFork
	case second:
	case q.LogEnd == 0 || fetchesSnapshot: // the original cluster's log replaces the copy
		n.Forked, n.CopiedFork = false, false
	case appends:
		findings{w}.Broken("precondition", n.Name+" appended the original cluster's metadata to a second cluster's log")
	}
}

// stopDivergedCopy stops a node that reports that its copy of a second cluster's log conflicts with the leader's log,
// as an operator would. It reports whether it has stopped the node.
func stopDivergedCopy(n *Node) bool {
	if !n.CopiedFork || !slices.ContainsFunc(n.P.Fx.Stores, func(s contract.Store) bool {
		return s.Slot == contract.ConflictSlot && bytes.HasPrefix(s.Bytes, []byte(evidence.Diverged))
	}) {
		return false
	}
	n.ForkHalted = true
	n.Disk.Crash()
	n.Down("operator: stopped, because the node reports a metadata conflict")
	return true
}

// hasStaleCopy reports whether a node's replica was restored without its checkpoint files or has lost its end, and has
// not caught up.
func hasStaleCopy(n *Node, topic string, partition int32) bool {
	if len(n.StaleCopies) == 0 {
		return false
	}
	t, ok := n.W.Newest.Topic(topic)
	if !ok {
		return false
	}
	id := stream.ID{Topic: t.ID, Partition: partition}
	return slices.Contains(n.StaleCopies, id) && slices.Contains(n.Outdated, id)
}

// RegisteredSinceWipe reports whether the metadata has no controller registration from before the node's
// last wipe or restore.
func RegisteredSinceWipe(n *Node) bool {
	c := n.W.Newest.Controller(n.Self())
	return c == nil || slices.Contains(n.Incarnations[n.outdatedBy:], c.IncarnationID)
}
