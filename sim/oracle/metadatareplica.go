package oracle

import (
	"math"
	"slices"
	"sort"

	"odradek/core/record"
)

// MetadataReplica describes a node's copy of the metadata log.
type MetadataReplica struct {
	Voters    Voters      // according to this log
	Directory record.UUID // of the node's disk; zero if the voters never change
	End       record.Offset
	LastEpoch record.Epoch // NoEpoch if the log has no batch
	Votes     bool         // the node is one of Voters
	MayStand  bool         // it is one of Voters, or was a voter before a change that may be uncommitted (KIP-853)
	Replaced  bool         // its disk has been wiped or restored and it has not caught up, so it may abstain

	// RejoinedIn is the quorum epoch in which Replaced ended, or 0 if it never applied. While it applies, the value is
	// above all epochs.
	RejoinedIn record.Epoch
	Forked     record.NodeID // the node that has started a second cluster, or 0

	Untracked bool // a sole controller has created a dynamic quorum, although Voters is static
}

const notRejoined record.Epoch = math.MaxInt32

// markReplaced records that a node gets another disk. That disk may predate the return of nodes that were replaced
// earlier, so they must rejoin too.
func (q *Quorum) markReplaced(id record.NodeID) {
	for _, n := range q.nodes {
		if n.ID == id || q.replaced[n.ID] != 0 {
			q.replaced[n.ID] = notRejoined
		}
	}
}

// IsReplaced reports whether a node's disk has been wiped or restored, and the node has not caught up since.
func (q *Quorum) IsReplaced(id record.NodeID) bool { return q.replaced[id] == notRejoined }

// Rejoined records that a wiped or restored node has caught up.
func (q *Quorum) Rejoined(id record.NodeID) { q.replaced[id] = q.epoch }

// ReplicaOf returns the current state of a node's metadata log.
func (q *Quorum) ReplicaOf(id record.NodeID) MetadataReplica {
	if id < 1 || int(id) > len(q.nodes) {
		return MetadataReplica{LastEpoch: record.NoEpoch}
	}
	n := q.node(id)
	r := MetadataReplica{Voters: q.votersOf(n), Directory: n.directory, End: q.EndOf(id), LastEpoch: record.NoEpoch,
		Replaced: q.IsReplaced(id), RejoinedIn: q.replaced[id], Forked: q.Forked,
		Untracked: q.untracked}
	if k := len(n.batches); k > 0 {
		r.LastEpoch = n.batches[k-1].Epoch
	}
	r.Votes = r.Voters.Has(n.disk())
	r.MayStand = r.Votes || q.dynamic != nil && q.votesBeforeOpenChange(n)
	return r
}

// votesBeforeOpenChange reports whether a node was a voter before the last change of the voters in its log, and does
// not know that this change is committed.
func (q *Quorum) votesBeforeOpenChange(n *quorumNode) bool {
	for i, b := range slices.Backward(n.batches) {
		if _, changes := q.dynamic.writtenBy(b); changes {
			before := quorumNode{batches: n.batches[:i], start: n.start}
			return n.hw < b.Next && q.votersOf(&before).Has(n.disk())
		}
	}
	return false
}

// HostOf returns the host name of a node.
func (q *Quorum) HostOf(id record.NodeID) string { return q.node(id).Name }

// VotersEnd returns the end offset of the last voter set in a node's log, or 0 if the log has none.
func (q *Quorum) VotersEnd(id record.NodeID) record.Offset {
	for _, b := range slices.Backward(q.node(id).batches) {
		if q.dynamic != nil && q.dynamic.written[b] != nil {
			return b.Next
		}
	}
	return 0
}

// LastBatchUpTo returns the last batch in a node's log whose epoch is at most the given one, or the zero Batch.
func (q *Quorum) LastBatchUpTo(id record.NodeID, epoch record.Epoch) Batch {
	batches := q.node(id).batches
	if i := sort.Search(len(batches), func(i int) bool { return batches[i].Epoch > epoch }); i > 0 {
		return batches[i-1]
	}
	return Batch{}
}

// trackFeatures notes the changes of feature levels in a new batch that MetadataReplica reports.
func (q *Quorum) trackFeatures(b *record.Batch) {
	q.untracked = q.untracked || q.dynamic == nil && b.Control() && votersIn(b) != nil
}
