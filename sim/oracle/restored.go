package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// A restore removes batches that a node has already confirmed to its leader. The leader may still count such a
// confirmation, so the oracles exempt exactly those batches on that node.

// Replaceable reports whether a node's replica can be lost safely. That is the case if one of the nodes in others has,
// on its disk, every batch that may have been committed with this replica's confirmation.
func (r *Replicas) Replaceable(node record.NodeID, id stream.ID, name string, others []record.NodeID) bool {
	var last Batch
	if p := r.part(id); p != nil && len(p.committed) > 0 {
		last = p.committed[len(p.committed)-1]
	} else if own := r.node(node).log(id).batches; p == nil && len(own) > 0 { // an internal topic
		last = own[len(own)-1]
	} else {
		return true
	}
	return slices.ContainsFunc(others, func(other record.NodeID) bool {
		disk := r.node(other).Disk
		has, _ := disk.Keeps(disk.FolderOf(name), last)
		return other != node && has
	})
}

// Proposed reports whether a node has proposed an ISR for a partition in a partition epoch.
func (r *Replicas) Proposed(node record.NodeID, id stream.ID, partitionEpoch int32) bool {
	epoch, ok := r.node(node).proposedIn[id]
	return ok && epoch == partitionEpoch
}

// LastBatches returns the last batch of each replica on a node that has one.
func (r *Replicas) LastBatches(node record.NodeID) map[stream.ID]Batch {
	last := map[stream.ID]Batch{}
	for _, l := range r.node(node).logs {
		if len(l.batches) > 0 {
			last[l.id] = l.batches[len(l.batches)-1]
		}
	}
	return last
}

// Holds reports whether a node's replica has a batch.
func (r *Replicas) Holds(node record.NodeID, id stream.ID, b Batch) bool {
	return slices.Contains(r.node(node).log(id).batches, b)
}

// Restored records that the given replicas of a node are reverted to an earlier state.
func (r *Replicas) Restored(node record.NodeID, ids []stream.ID) {
	for _, id := range ids {
		for _, b := range r.node(node).log(id).batches {
			r.node(node).rolledBack[appendedBatch{id, b}] = true
		}
		// The replica had also confirmed the committed batches that it has since deleted from the start of its log.
		if p, kept := r.part(id), r.node(node).log(id).batches; p != nil && len(kept) > 0 {
			for i := 0; i < len(p.committed) && p.committed[i].Next <= kept[0].Base; i++ {
				r.node(node).rolledBack[appendedBatch{id, p.committed[i]}] = true
			}
		}
	}
}

// lostToRestore reports whether a node had a batch before it was restored, and the given metadata still has the node's
// registration from before the restore.
func (n *replicaNode) lostToRestore(img *image.Image, id stream.ID, b Batch) bool {
	return n.rolledBack[appendedBatch{id, b}] && n.registeredBeforeCrash(img)
}

// Stores reports whether a node has the committed metadata record at an offset on its disk.
func (q *Quorum) Stores(node record.NodeID, offset record.Offset) bool {
	i := slices.IndexFunc(q.committed, func(b Batch) bool { return b.Base <= offset && offset < b.Next })
	return i >= 0 && q.node(node).isDurable(q.committed[i])
}

// Restored records that the metadata directory of a node is reverted to an earlier state. The node forgets its votes,
// and the current leader may still count the batches that the node had confirmed. detectable is true if every other
// voter has stored metadata that reveals the restore.
func (q *Quorum) Restored(node record.NodeID, detectable bool) {
	q.DiskLost(node)
	n := q.node(node)
	if detectable {
		q.requiredEnd[node] = max(q.requiredEnd[node], min(q.EndOf(node), q.end()))
	}
	for _, b := range n.batches {
		if n.isDurable(b) {
			q.rolledBack = append(q.rolledBack, confirmation{node, n.epoch, b})
		}
	}
}

// checkCaughtUp checks that a restored voter does not vote before it has regained the committed
// metadata that it had.
func (q *Quorum) checkCaughtUp(n *quorumNode, epoch record.Epoch) {
	if end := max(q.EndOf(n.ID), n.start); end < q.requiredEnd[n.ID] {
		q.fail("restored", "%s voted in epoch %d although its metadata log ends at offset %d, and had committed "+
			"records up to offset %d before its disk was restored or wiped", n.Name, epoch, end, q.requiredEnd[n.ID])
	}
}

// confirmation is a metadata batch that a voter had on its disk in a quorum epoch.
type confirmation struct {
	voter record.NodeID
	epoch record.Epoch
	batch Batch
}

// CommittedEnds returns the committed end offset of each partition with fsync.
func (r *Replicas) CommittedEnds() map[stream.ID]record.Offset {
	ends := map[stream.ID]record.Offset{}
	for id, p := range r.parts { // any order: into a map
		ends[id] = p.end()
	}
	return ends
}

// IsVoter reports whether a node, with its current disk, is in any voter set under which a leader may still be elected.
func (q *Quorum) IsVoter(node record.NodeID) bool {
	return slices.ContainsFunc(q.PossibleVoterSets(), func(s Voters) bool { return s.Has(q.node(node).disk()) })
}
