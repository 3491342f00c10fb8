package leader

import (
	"slices"

	"odradek/core/record"
	"odradek/core/replica"
)

// minContactMs is the least time for which a follower's fetch counts as recent. An idle follower waits for half of it.
const minContactMs = 1000

// noteContact records that a broker still follows this one. Its fetch session may not name the idle partitions.
func (l *Leader) noteContact(follower record.NodeID) {
	if _, isBroker := l.Committed.Broker(follower); !isBroker {
		return
	}
	if l.contactMs == nil {
		l.contactMs = map[record.NodeID]int64{}
	}
	l.contactMs[follower] = l.NowMs()
}

// endMayBeStale reports whether another leader may have committed records that this one lacks (design record 149).
func (l *Leader) endMayBeStale(rep *replica.Replica) bool {
	a := rep.Assigned()
	if len(a.Replicas) == 1 || !l.lifecycle.Isolated() {
		return false
	}
	if rep.Topic == l.Config.Registry.Topic { // the registry uses the end as a read barrier, so it needs the controller
		return true
	}
	isSilent := func(id record.NodeID) bool {
		at, ok := l.contactMs[id]
		return id != l.Self && (!ok || l.NowMs()-at > max(l.Config.Replication.SessionMs/2, minContactMs))
	}
	silent := 0
	for _, id := range a.Replicas {
		if isSilent(id) {
			silent++
		}
	}
	// A successor needs that many replicas to commit. It comes from the ISR, or from the ELR if the ISR is too small.
	return silent >= rep.MinISR() && (len(a.ISR) < rep.MinISR() || slices.ContainsFunc(a.ISR, isSilent))
}
