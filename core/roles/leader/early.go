package leader

import (
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
)

// A follower may receive the metadata of a leader change shortly before the new leader does. If the leader rejected its
// fetch, an Apache Kafka follower would back off for replica.fetch.backoff.ms, one second by default, and all producers
// would wait. The fetch therefore waits until this node's metadata has caught up. Odradek followers retry within
// milliseconds and do not need this.

// maxEarlyFetchDelayMs is the maximum delay of an early fetch.
const maxEarlyFetchDelayMs = 200

// earlyFetch is a waiting fetch that has not been processed at all.
type earlyFetch struct {
	timer   uint64
	request contract.Request
}

// isEarly reports whether a fetch has a leader epoch that is newer than the one in this node's metadata.
func (l *Leader) isEarly(req *api.FetchRequest) bool {
	for i := range req.Partitions {
		p := &req.Partitions[i]
		if rep, code := l.fetchedReplica(req, p); code == errcode.None && p.CurrentEpoch > rep.Assigned().LeaderEpoch {
			return true
		}
	}
	return false
}

// delayEarly delays an early fetch from a Kafka broker, and reports whether it did.
func (l *Leader) delayEarly(r *contract.Request) bool {
	if b, ok := l.Committed.Broker(r.Fetch.ReplicaID); !ok || b.Ours() || !l.isEarly(r.Fetch) {
		return false
	}
	e := earlyFetch{l.NewID(), *r}
	l.earlyFetches = append(l.earlyFetches, e)
	l.After(env.Key(env.TimerFetch, e.timer), min(maxEarlyFetchDelayMs, int64(r.Fetch.MaxWaitMs)))
	return true
}

// ServeEarly serves the waiting fetches whose leader epochs are now known.
func (l *Leader) ServeEarly() {
	for i := len(l.earlyFetches) - 1; i >= 0 && len(l.replica.LocalChanges) == 0; i-- {
		if e := &l.earlyFetches[i]; !l.isEarly(e.request.Fetch) {
			l.Timers.Cancel(env.Key(env.TimerFetch, e.timer))
			l.earlyDue(e.timer)
		}
	}
}

// earlyDue serves the early fetch that owns the timer, if there is one.
func (l *Leader) earlyDue(timer uint64) {
	if i := l.earlyAt(timer); i >= 0 {
		r := l.earlyFetches[i].request
		l.earlyFetches = slices.Delete(l.earlyFetches, i, i+1)
		l.serveFetch(&r)
	}
}

func (l *Leader) earlyAt(timer uint64) int {
	return slices.IndexFunc(l.earlyFetches, func(e earlyFetch) bool { return e.timer == timer })
}
