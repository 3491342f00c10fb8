package oracle

import (
	"slices"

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
	Replaced  bool         // its disk has been wiped or restored in this run, so it may abstain
}

// ReplicaOf returns the current state of a node's metadata log.
func (q *Quorum) ReplicaOf(id record.NodeID) MetadataReplica {
	if id < 1 || int(id) > len(q.nodes) {
		return MetadataReplica{LastEpoch: record.NoEpoch}
	}
	n := q.node(id)
	r := MetadataReplica{Voters: q.votersOf(n), Directory: n.directory, End: q.EndOf(id), LastEpoch: record.NoEpoch,
		Replaced: slices.Contains(q.replaced, id)}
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
