package leader

import (
	"odradek/core/controller/fitness"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
)

// admits reports whether the controller would accept a follower as a new member of the ISR.
func (l *Leader) admits(rep *replica.Replica, p *image.Partition, id record.NodeID) bool {
	view := fitness.View{Image: l.Committed, Demoted: l.lifecycle.Demoted(), Full: l.lifecycle.FullDirs()}
	return view.Of(id, p.DirectoryOf(id)) != fitness.Offline && !l.excludedAsFull(rep, id) &&
		!view.Dispensable(id, rep.Assigned().ISR, p.DirectoryOf, rep.ConfiguredMinInsync())
}
