package leader

import (
	"odradek/core/record"
	"odradek/core/replica"
)

// followerFull reports whether the controller lists a follower's log directory as full.
func (l *Leader) followerFull(rep *replica.Replica, id record.NodeID) bool {
	full := l.lifecycle.FullDirs()
	if len(full) == 0 || id == l.Self {
		return false
	}
	p := l.replica.CommittedPartition(rep)
	return p != nil && full.Contains(id, p.DirectoryOf(id))
}

// inSyncWithSpace counts the ISR members, except for followers whose log directory is full.
func (l *Leader) inSyncWithSpace(rep *replica.Replica) (n int) {
	for _, id := range rep.Assigned().ISR {
		if !l.followerFull(rep, id) {
			n++
		}
	}
	return n
}

// needsFullFollower reports whether an acks=all write could be committed only with the acknowledgement of a follower
// whose disk is full. Such a write is rejected, because it would time out and block the transaction markers behind it.
func (l *Leader) needsFullFollower(rep *replica.Replica) bool {
	return len(l.lifecycle.FullDirs()) > 0 && l.inSyncWithSpace(rep) < rep.MinISR()
}

// excludedAsFull reports whether the controller would reject a follower as a new member of the ISR,
// because its directory is full and the ISR has enough replicas with free space.
func (l *Leader) excludedAsFull(rep *replica.Replica, id record.NodeID) bool {
	return l.followerFull(rep, id) && !l.logdir.Dirs[rep.Dir].Full && l.inSyncWithSpace(rep) >= rep.MinISR()
}
