package replica

import (
	"odradek/core/api"
	"odradek/core/record"
	"odradek/core/replica/fetch"
	"odradek/core/stream"
)

// readerClass holds the waiting fetches and the sessions of one class of readers. Consumers read up to the high
// watermark, read_committed consumers up to the last stable offset, and followers up to the written end.
type readerClass struct {
	Waiters  fetch.Waiters
	Sessions fetch.Sessions
}

// followerSessions limits the fetch sessions of followers. Each log directory of each other broker needs one.
const followerSessions = 1000

func (l *Logs) Audience(req *api.FetchRequest) *readerClass {
	switch {
	case req.ReplicaID >= 0:
		return &l.Followers
	case req.Isolation == api.ReadCommitted:
		return &l.Committers
	}
	return &l.Consumers
}

// Audiences returns all classes of readers.
func (l *Logs) Audiences() [3]*readerClass {
	return [3]*readerClass{&l.Consumers, &l.Committers, &l.Followers}
}

// Moved reports that more bytes of a partition are readable. It appends the fetches that now have enough data to ready.
func (a *readerClass) Moved(id stream.ID, bytes int64, ready []*fetch.Waiter) []*fetch.Waiter {
	return a.Sessions.Moved(id, bytes, a.Waiters.Moved(id, bytes, ready))
}

// All reports a change other than new data, and appends all fetches of the partition to ready.
func (a *readerClass) All(id stream.ID, ready []*fetch.Waiter) []*fetch.Waiter {
	return a.Sessions.All(id, a.Waiters.All(id, ready))
}

// MarkSessions marks a partition as changed in all fetch sessions, without waking any fetch.
func (l *Logs) MarkSessions(id stream.ID) {
	for _, a := range l.Audiences() {
		a.Sessions.Mark(id)
	}
}

// Consumable notifies consumers that the readable end of a partition has advanced from from to end. The argument serves
// reports whether this replica may serve reads, and marked whether the high watermark has advanced.
func (a *readerClass) Consumable(rep *Replica, from, end record.Offset, serves, marked bool,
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
