package leader

import (
	"slices"

	"odradek/core/record"
	"odradek/core/replica"
)

// excludedAsDemoted reports whether the controller would reject a demoted follower as a new member of the ISR.
func (l *Leader) excludedAsDemoted(rep *replica.Replica, id record.NodeID, dir record.UUID) bool {
	d := l.lifecycle.Demoted()
	if !d.Covers(id, dir) {
		return false
	}
	rest := slices.DeleteFunc(slices.Clone(rep.Assigned().ISR), func(member record.NodeID) bool {
		return member == id || l.followerFull(rep, member)
	})
	return d.Spares(l.Committed, rest, int(rep.MinInsync))
}
