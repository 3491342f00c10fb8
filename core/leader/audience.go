package leader

import (
	"odradek/core/api"
	"odradek/core/fetch"
	"odradek/core/record"
	"odradek/core/replica"
)

// readEnd is how far whoever asks may read: a follower to the written end, for it copies what is
// not committed yet.
func readEnd(req *api.FetchRequest, rep *replica.Replica) record.Offset {
	if req.ReplicaID >= 0 {
		return rep.Written
	}
	return consumerEnd(req.Isolation, rep)
}

// gets reports whether a partition of a fetch is to be given records now.
func (l *Leader) gets(req *api.FetchRequest, rep *replica.Replica, p *api.FetchPartition) bool {
	if diverges(req, rep, p) || p.Offset >= readEnd(req, rep) {
		return false
	}
	_, elsewhere := l.nearer(req, rep, p)
	return !elsewhere && l.throttleWait(req, rep, p) == 0
}

func consumerEnd(isolation api.Isolation, rep *replica.Replica) record.Offset {
	if isolation == api.ReadCommitted {
		return rep.LastStable()
	}
	return rep.ReadEnd()
}

// FetchDue ends the wait of a parked fetch whose time is up.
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

// copyable tells the followers of a partition how far it can be copied now. moved: the high
// watermark has moved, of which they hear with whatever comes next, or at once where consumers read
// from them.
func (l *Leader) copyable(rep *replica.Replica, moved bool, ready []*fetch.Waiter) []*fetch.Waiter {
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
