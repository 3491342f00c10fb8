package replica

import (
	"odradek/core/api"
	"odradek/core/fetch"
	"odradek/core/record"
	"odradek/core/stream"
)

// audience is one kind of those who fetch: consumers read what is replicated, or with
// read_committed up to the last stable offset, and followers whatever is written.
type audience struct {
	Waiters  fetch.Waiters
	Sessions fetch.Sessions
}

// followerSessions bounds the fetch sessions of followers: one for each log directory of each other
// broker.
const followerSessions = 1000

func (l *Logs) Audience(req *api.FetchRequest) *audience {
	switch {
	case req.ReplicaID >= 0:
		return &l.Followers
	case req.Isolation == api.ReadCommitted:
		return &l.Committers
	}
	return &l.Consumers
}

// Audiences are all of them.
func (l *Logs) Audiences() [3]*audience {
	return [3]*audience{&l.Consumers, &l.Committers, &l.Followers}
}

// Moved tells that so many bytes more can be read, and appends to ready those that have enough.
func (a *audience) Moved(id stream.ID, bytes int64, ready []*fetch.Waiter) []*fetch.Waiter {
	return a.Sessions.Moved(id, bytes, a.Waiters.Moved(id, bytes, ready))
}

// All tells that something other than bytes changed.
func (a *audience) All(id stream.ID, ready []*fetch.Waiter) []*fetch.Waiter {
	return a.Sessions.All(id, a.Waiters.All(id, ready))
}

// MarkSessions tells the sessions of a stream of something that wakes nobody.
func (l *Logs) MarkSessions(id stream.ID) {
	for _, a := range l.Audiences() {
		a.Sessions.Mark(id)
	}
}

// Consumable tells an audience of consumers that it can read a partition from one offset up to
// another now. serves: it may be read here at all; marked: the high watermark has moved.
func (a *audience) Consumable(rep *Replica, from, end record.Offset, serves, marked bool,
	ready []*fetch.Waiter) []*fetch.Waiter {
	switch {
	case !serves || end > from && !rep.Ring.Covers(from):
		return a.All(rep.ID, ready)
	case end > from:
		return a.Moved(rep.ID, rep.Ring.Bytes(from, end), ready)
	case marked:
		a.Sessions.Mark(rep.ID)
	}
	return ready
}
