// Package fetcher decides what followers fetch from their leaders and when, and which responses are still valid. The
// caller applies the responses to the logs. Start with Fetchers.
//
// There is one fetcher for each pair of leader and local log directory. It has one fetch session (KIP-227) and at most
// one fetch in flight. It sends the next fetch when all records of the previous response are durable, or written if the
// topic acknowledges without fsync. The fetch offsets are therefore acknowledgements, and one sync covers all
// partitions. Only replicas that are far behind fetch earlier; see ahead.go.
package fetcher

import (
	"slices"

	"odradek/core/base/limit"
	"odradek/core/record"
	"odradek/core/stream"
)

// Key identifies a fetcher, which copies from one leader into one log directory.
type Key struct {
	Leader record.NodeID
	Dir    stream.DirID
	// CatchingUp marks the fetcher for partitions that are out of sync and far behind.
	CatchingUp bool
	// Index distinguishes the regular fetchers of one leader and directory. It is 0 if CatchingUp is set.
	Index int
}

// withRole returns the catch-up fetcher of the same leader and directory, or their regular fetcher with an index.
func (k Key) withRole(catchingUp bool, index int) Key {
	if catchingUp {
		index = 0
	}
	return Key{Leader: k.Leader, Dir: k.Dir, CatchingUp: catchingUp, Index: index}
}

// Position describes the state of a follower's log.
type Position struct {
	ID          stream.ID
	Generation  stream.Generation
	Start, End  record.Offset
	Written     record.Offset
	Counted     record.Offset // the durable end offset, or the written one without fsync
	LastEpoch   record.Epoch  // the epoch of the last record
	LeaderEpoch record.Epoch  // the current leader epoch
	Pending     bool          // the log has records beyond Counted
	Truncating  bool
	Damaged     bool
	InSync      bool // the replica is in the ISR
	Adding      bool // a reassignment is adding the replica
}

// Fetcher copies partitions of one log directory from one leader.
//
// Invariants:
//   - A partition is in changed if the session does not have its current fetch offset.
//   - The field pending counts the partitions that have records beyond Counted and do not fetch ahead.
//   - No fetch is sent while another is in flight, a partition is pending, or the fetcher is in backoff.
type Fetcher struct {
	Key
	// Granted is the number of throttled bytes that the last fetch requested.
	Granted           int64
	partitions        int         // the number of assigned partitions
	sessionSize       int         // the number of partitions in the session
	changed           []stream.ID // to include in the next fetch
	forgotten         []stream.ID // to remove from the session
	session           int32
	epoch             int32 // the session epoch; 0 requests a new session
	pending           int
	fetching          bool        // a fetch is in flight
	delayed           bool        // no fetch is sent before the timer fires
	delayedPartitions []stream.ID // partitions that are skipped until the timer fires
	timer             uint64      // the ID of the pending timer, or 0

	withdrawn map[stream.ID]int // the entries of changed that are obsolete; see withdraw
}

// partition is the fetcher's state for one follower replica.
type partition struct {
	fetcher    *Fetcher
	index      int           // the Index of its regular fetcher, to which it returns after catching up
	offset     record.Offset // the fetch offset in the session
	generation stream.Generation
	epoch      record.Epoch // the leader epoch in the session
	inSession  bool         // it is in the session
	changed    bool         // in fetcher.changed
	pending    bool         // counted in fetcher.pending
	lagErrors  int          // consecutive errors from a leader whose metadata lags

	endAfterResponse record.Offset // the log end after the last response
	setbacks         int           // consecutive responses with an error, or with records that did not extend the log

	lag                                   record.Offset // the lag behind the high watermark in the last response
	laggingResponses, maxLaggingResponses int           // the responses after which it still lagged, and the limit
	answers                               recentResponses
}

// Fetchers holds all fetchers of a node. If a method returns a nonzero timer ID, the caller must set that timer to
// replica.fetch.backoff.ms and call TimerDue when it fires.
type Fetchers struct {
	Limits limit.Scale

	ids           IDs // generates timer IDs
	fetchers      map[Key]*Fetcher
	partitions    map[stream.ID]*partition
	due           []*Fetcher
	throttleQueue []*Fetcher // the fetchers that wait for the throttle
	timers        map[uint64]*Fetcher
}

// IDs generates unique IDs.
type IDs interface{ NewID() uint64 }

// New returns an empty set of fetchers. The generator ids must never return 0.
func New(ids IDs) Fetchers {
	return Fetchers{
		ids: ids, fetchers: map[Key]*Fetcher{}, partitions: map[stream.ID]*partition{},
		timers: map[uint64]*Fetcher{},
	}
}

// Copies reports whether a partition is assigned to a fetcher.
func (s *Fetchers) Copies(id stream.ID) bool { return s.partitions[id] != nil }

// Add starts to fetch a partition from its log end.
func (s *Fetchers) Add(key Key, at Position) {
	p := s.partitions[at.ID]
	index := key.Index
	key = key.withRole(!at.InSync && (p == nil && at.Adding || p != nil && p.fetcher.CatchingUp), index)
	if p == nil || p.fetcher.Key != key {
		p = s.join(key, at.ID)
	}
	p.index = index
	p.lagErrors = 0
	s.Advance(at)
}

// join assigns a partition to a fetcher and removes it from its previous one.
func (s *Fetchers) join(key Key, id stream.ID) *partition {
	s.Remove(id)
	f := s.fetchers[key]
	if f == nil {
		f = &Fetcher{Key: key}
		s.fetchers[key] = f
	}
	f.partitions++
	p := &partition{fetcher: f, lag: unknownLag}
	s.partitions[id] = p
	return p
}

// Remove stops fetching a partition.
func (s *Fetchers) Remove(id stream.ID) {
	p := s.partitions[id]
	if p == nil {
		return
	}
	s.Leave(id)
	if p.pending {
		p.fetcher.pending--
	}
	p.fetcher.partitions--
	delete(s.partitions, id)
	s.schedule(p.fetcher)
}

// Advance makes the next fetch start at the partition's log end. A corrupt log does not fetch at all. Its fetch offset
// would acknowledge all earlier records, and a delayed request could arrive after the log has been emptied.
func (s *Fetchers) Advance(at Position) {
	s.Count(at)
	p := s.partitions[at.ID]
	if !p.changed && !at.Truncating && !at.Damaged {
		p.changed = true
		p.fetcher.changed = append(p.fetcher.changed, at.ID)
	}
	s.schedule(p.fetcher)
}

// Count updates whether the next fetch must wait for the partition's records to become durable.
func (s *Fetchers) Count(at Position) {
	p := s.partitions[at.ID]
	if p == nil || p.pending == (at.Pending && !p.fetchesAhead(at)) {
		return
	}
	if p.pending = !p.pending; p.pending {
		p.fetcher.pending++
	} else {
		p.fetcher.pending--
		s.schedule(p.fetcher) // no other event may schedule it for a long time
	}
}

// Settled is called when the next fetch no longer has to wait for the partition's records.
func (s *Fetchers) Settled(id stream.ID) {
	if p := s.partitions[id]; p != nil && p.pending {
		p.pending = false
		p.fetcher.pending--
		s.schedule(p.fetcher)
	}
}

// Leave removes a partition from the fetch session, because it cannot fetch now.
func (s *Fetchers) Leave(id stream.ID) {
	p := s.partitions[id]
	if p == nil {
		return
	}
	f := p.fetcher
	if p.inSession {
		p.inSession = false
		f.sessionSize--
		f.forgotten = append(f.forgotten, id)
	}
	if p.changed {
		p.changed = false
		f.withdraw(id)
	}
}

// Delay suspends one partition until the timer fires. The session continues without it.
func (s *Fetchers) Delay(id stream.ID) (timer uint64) {
	f := s.partitions[id].fetcher
	s.partitions[id].setbacks++
	s.Leave(id)
	f.delayedPartitions = append(f.delayedPartitions, id)
	return s.ensureTimer(f)
}

// DelayBriefly is like Delay for transient errors. The caller must reset the timer to waitMs, which doubles with each
// consecutive error.
func (s *Fetchers) DelayBriefly(id stream.ID) (timer uint64, waitMs int64) {
	s.Delay(id)
	p := s.partitions[id]
	p.lagErrors = min(p.lagErrors+1, 30)
	return p.fetcher.timer, 1 << p.lagErrors
}

// DelayAll suspends a whole fetcher until the timer fires.
func (s *Fetchers) DelayAll(f *Fetcher) (timer uint64) {
	s.leaveQueue(f)
	f.delayed = true
	return s.ensureTimer(f)
}

func (s *Fetchers) ensureTimer(f *Fetcher) (timer uint64) {
	if f.timer != 0 {
		return 0
	}
	f.timer = s.ids.NewID()
	s.timers[f.timer] = f
	return f.timer
}

// TimerDue ends a delay. The function position returns the state of a partition's log.
func (s *Fetchers) TimerDue(timer uint64, position func(stream.ID) Position) {
	f := s.timers[timer]
	delete(s.timers, timer)
	refused := f.delayedPartitions
	f.delayed, f.timer, f.delayedPartitions = false, 0, nil
	for _, id := range refused {
		if p := s.partitions[id]; p != nil && p.fetcher == f {
			s.Advance(position(id))
		}
	}
	if s.schedule(f); !f.mayFetch() {
		s.leaveQueue(f)
	}
}

func (f *Fetcher) mayFetch() bool { return !f.fetching && !f.delayed && f.pending == 0 }

func (s *Fetchers) schedule(f *Fetcher) {
	if f.mayFetch() && !slices.Contains(s.due, f) {
		s.due = append(s.due, f)
	}
}

// Due returns the fetchers that are ready to fetch. The caller must call Fetch, CatchUp or DelayAll for each.
func (s *Fetchers) Due() (due []*Fetcher) {
	for _, f := range s.due {
		switch f.dropWithdrawn(); {
		case !f.mayFetch():
		case f.partitions == 0:
			if s.fetchers[f.Key] == f { // a late timer may schedule a fetcher that was replaced
				delete(s.fetchers, f.Key) // its session expires on the leader
			}
		case f.sessionSize == 0 && len(f.changed) == 0 && (len(f.forgotten) == 0 || f.CatchingUp):
			// All partitions are in backoff or being truncated. An empty fetch would return immediately and cause a
			// busy loop.
		default:
			due = append(due, f)
			continue
		}
		if !f.delayed {
			s.leaveQueue(f)
		}
	}
	s.due = s.due[:0]
	return due
}
