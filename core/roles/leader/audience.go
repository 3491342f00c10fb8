package leader

import (
	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetch"
)

// readEnd returns the offset up to which a fetch may read. Followers read to the written end, because they replicate
// uncommitted records.
func readEnd(req *api.FetchRequest, rep *replica.Replica) record.Offset {
	if req.ReplicaID >= 0 {
		return rep.Written
	}
	return consumerEnd(req.Isolation, rep)
}

// hasRecordsFor reports whether a partition of a fetch can return records now.
func (l *Leader) hasRecordsFor(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) bool {
	if diverges(req, rep, p) || p.Offset >= readEnd(req, rep) {
		return false
	}
	_, elsewhere := l.preferredReplica(req, rep, p)
	return !elsewhere && l.throttleWait(req, rep, p) == 0
}

func consumerEnd(isolation api.Isolation, rep *replica.Replica) record.Offset {
	if isolation == api.ReadCommitted {
		return rep.LastStable()
	}
	return rep.ReadEnd()
}

// FetchDue completes a waiting fetch whose maximum wait has elapsed.
func (l *Leader) FetchDue(id uint64) {
	if w, ok := l.parkedFetch(id); ok {
		l.wake(w)
		return
	}
	l.earlyDue(id)
}

func (l *Leader) parkedFetch(id uint64) (w *fetch.Waiter, ok bool) {
	for _, a := range l.replica.Audiences() {
		if w, ok = a.Waiters.Get(id); ok {
			break
		}
	}
	return w, ok
}

// wakeFollowerFetches collects the follower fetches that can complete because a partition has new records. The argument
// moved means that the high watermark has advanced. Followers receive the new high watermark with their next records,
// or immediately if consumers may read from them.
func (l *Leader) wakeFollowerFetches(rep *replica.Replica, moved bool, ready []*fetch.Waiter) []*fetch.Waiter {
	if len(rep.Assigned().Replicas) < 2 {
		return ready
	}
	end, from := rep.UpdateCopyable()
	switch {
	case !rep.Leading() || end > from && !rep.Ring.Covers(from) || moved && l.Config.Replication.NearestReplica:
		return l.replica.Followers.All(rep.ID, ready)
	case end > from:
		return l.replica.Followers.Moved(rep.ID, rep.Ring.Bytes(from, end), ready)
	case moved:
		l.replica.Followers.Sessions.Mark(rep.ID)
	}
	return ready
}
