package replica

import (
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// A replica records each leader epoch on disk before it acknowledges or commits any record in that epoch. After a
// crash, the controller can then determine whether the last records of a log may have been committed. See design record
// 77.

// roleWait identifies the write of a directory's history that a replica is waiting for.
type roleWait struct {
	dir     stream.DirID
	version uint64
}

func (l *Logs) roleOf(rep *Replica) (role evidence.Role, ok bool) {
	if role, ok = l.logdir.RoleOf(rep.Dir, rep.ID); !ok {
		role.Matched = record.NoEpoch
	}
	return role, ok
}

// RecordRole is called before a replica applies an assignment. If the assignment has a leader in an epoch that the
// replica has not recorded, the replica waits until that epoch is on disk. Epoch 0 needs no record, because no earlier
// records exist that could be committed in it.
func (l *Logs) RecordRole(rep *Replica, leader record.NodeID, epoch record.Epoch, replicas int) {
	role, has := l.roleOf(rep)
	needed := has || replicas > 1 && rep.Durable()
	if !needed || leader == record.NoNode || epoch == role.Epoch && epoch == rep.recordedEpoch {
		return
	}
	if role.Matched > epoch { // the cluster has lost metadata
		role.Matched = record.NoEpoch
	}
	role.Epoch, rep.recordedEpoch = epoch, epoch
	if leader == l.Self {
		role = withMatchedLog(role, rep)
	}
	l.logdir.SetRole(rep.Dir, rep.ID, role)
	rep.AwaitRole()
	l.awaitRole(rep)
}

func (l *Logs) awaitRole(rep *Replica) {
	if l.roleWaits == nil {
		l.roleWaits = map[stream.ID]roleWait{}
	}
	l.roleWaits[rep.ID] = roleWait{rep.Dir, l.logdir.WantRoles(rep.Dir)}
}

// withMatchedLog returns the role, updated to record that the current log matches the leader's log.
func withMatchedLog(role evidence.Role, rep *Replica) evidence.Role {
	role.Matched, role.End, role.Tail = role.Epoch, rep.Ends.Log, rep.Epochs.At(rep.Ends.Log-1)
	return role
}

// MatchesLeader is called when the leader has accepted a follower's log. If the log has a record of the leader's epoch,
// that record already proves the match. Otherwise the match is stored in the role, which is written immediately if the
// follower has records that may be uncommitted.
func (l *Logs) MatchesLeader(rep *Replica) {
	if rep.Epochs.Latest() >= rep.Assigned().LeaderEpoch {
		return
	}
	role, ok := l.roleOf(rep)
	if !ok || role.Epoch != rep.Assigned().LeaderEpoch || role == withMatchedLog(role, rep) {
		return
	}
	l.logdir.SetRole(rep.Dir, rep.ID, withMatchedLog(role, rep))
	if rep.HighWatermark() < rep.Ends.Log {
		l.logdir.WantRoles(rep.Dir)
	}
}

// moveRole copies the role of a moved replica to its new directory.
func (l *Logs) moveRole(rep *Replica) {
	if role, ok := l.roleOf(rep); ok {
		l.logdir.SetRole(rep.Dir, rep.ID, role)
		l.awaitRole(rep)
	}
}

// TakeRecorded returns the replicas whose roles are in a version of a directory's history that has become durable.
func (l *Logs) TakeRecorded(dir stream.DirID, version uint64) (recorded []*Replica) {
	for _, id := range SortedIDs(l.roleWaits) {
		if w := l.roleWaits[id]; w.dir == dir && w.version <= version {
			delete(l.roleWaits, id)
			recorded = append(recorded, l.Replicas[id])
		}
	}
	return recorded
}

// AdoptRoles is called at the end of recovery. If a directory has not tracked roles, its replicas may have taken part
// in any epoch so far, so they get a role with the current leader epoch.
func (l *Logs) AdoptRoles(assigned func(stream.ID) bool) {
	for _, id := range l.SortedReplicas() {
		rep := l.Replicas[id]
		p := l.CommittedPartition(rep)
		if p != nil && len(p.Replicas) > 1 && rep.Durable() && !l.logdir.TracksRoles(rep.Dir) {
			l.logdir.SetRole(rep.Dir, id, evidence.Role{Epoch: p.LeaderEpoch, Matched: record.NoEpoch})
		}
	}
	l.logdir.TrackRoles(assigned)
}

// RoleSummary returns the summary of a replica's role that is reported to the controller.
func (l *Logs) RoleSummary(rep *Replica) evidence.Standing {
	role, _ := l.roleOf(rep)
	s := evidence.Standing{Bounded: rep.Durable(), Latest: role.Epoch}
	// The log may have been truncated since, or its directory replaced by an earlier copy.
	if end := min(role.End, rep.Ends.Log); role.Matched != record.NoEpoch && rep.Epochs.At(end-1) == role.Tail {
		s.Matched, s.MatchedEnd = role.Matched, end
	}
	return s
}
