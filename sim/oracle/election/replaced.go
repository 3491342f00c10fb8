package election

import (
	"slices"

	"odradek/core/record"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// abstains reports whether a node is exempt from elections, because its wiped or restored log has not caught up.
func (c *Checker) abstains(id record.NodeID) bool {
	return oracle.Exempt(c.run, c.quorum.ReplicaOf(id).Replaced, mark.ExemptReplacedVoter)
}

// mayConflict reports whether the logs of this node and a peer may have conflicted in the current epoch, because one of
// them was wiped or restored, or a second cluster existed. A leader remembers a peer's progress until its epoch ends.
func (c *Checker) mayConflict(peer record.NodeID) bool {
	return oracle.Exempt(c.run, slices.ContainsFunc([]record.NodeID{c.self, peer, c.replica().Forked},
		func(id record.NodeID) bool { return c.quorum.ReplicaOf(id).RejoinedIn >= max(c.was.Epoch, 1) }),
		mark.ExemptReplacedVoter)
}

// votersUntracked reports whether the oracle does not know the voters, because a sole controller has made them dynamic.
func (c *Checker) votersUntracked() bool {
	return oracle.Exempt(c.run, c.replica().Untracked, mark.ExemptUntrackedVoters)
}
