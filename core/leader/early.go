package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
)

// A follower may hear of a new leader a moment before that does. One of Apache Kafka that is
// refused then waits for replica.fetch.backoff.ms, a second, and all producers wait with it. So its
// fetch is put aside until this node has read the metadata as far. Followers of this release ask
// again in milliseconds.

// earlyMs is how long such a fetch waits.
const earlyMs = 200

// earlyFetch is one that was put aside: nothing of it has been looked at.
type earlyFetch struct {
	timer   uint64
	request contract.Request
}

// isEarly reports whether a follower asks in a leader epoch that this node does not know yet.
func (l *Leader) isEarly(req *api.FetchRequest) bool {
	for i := range req.Partitions {
		p := &req.Partitions[i]
		if rep, code := l.fetchedReplica(req, p); code == errcode.None && p.CurrentEpoch > rep.Assigned().LeaderEpoch {
			return true
		}
	}
	return false
}

// putAside has an early fetch of one of Kafka's brokers wait, and reports whether it does.
func (l *Leader) putAside(r *contract.Request) bool {
	if b, ok := l.Committed.Broker(r.Fetch.ReplicaID); !ok || b.Ours() || !l.isEarly(r.Fetch) {
		return false
	}
	e := earlyFetch{l.NewID(), *r}
	l.early = append(l.early, e)
	l.After(env.Key(env.TimerFetch, e.timer), min(earlyMs, int64(r.Fetch.MaxWaitMs)))
	return true
}

// ServeEarly serves the fetches that are early no more.
func (l *Leader) ServeEarly() {
	for i := len(l.early) - 1; i >= 0 && len(l.replica.LocalChanges) == 0; i-- {
		if e := &l.early[i]; !l.isEarly(e.request.Fetch) {
			l.Timers.Cancel(env.Key(env.TimerFetch, e.timer))
			l.earlyDue(e.timer)
		}
	}
}

// earlyDue serves one, if the timer is its.
func (l *Leader) earlyDue(timer uint64) {
	if i := l.earlyAt(timer); i >= 0 {
		r := l.early[i].request
		l.early = slices.Delete(l.early, i, i+1)
		l.serveFetch(&r)
	}
}

func (l *Leader) earlyAt(timer uint64) int {
	return slices.IndexFunc(l.early, func(e earlyFetch) bool { return e.timer == timer })
}
