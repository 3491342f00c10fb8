// Package objectstore simulates an object store with its faults, and runs the production jobs of disk/object/jobs on it
// as coroutines. Start reading at Store.
package objectstore

import (
	"slices"

	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/disk/object/memstore"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// Condition is the state of the store, which affects all requests for a while.
type Condition uint8

// These are the conditions of the store.
const (
	Healthy   Condition = iota
	Down                // requests fail with status 503
	Forbidden           // requests fail with status 403
	Hanging             // requests get no response
	Slow
)

// Store is the bucket of one cluster's run.
type Store struct {
	// Objects is the present content. Oracles read it directly, without faults.
	Objects *memstore.Store
	// OnWrite and OnDelete, if set, are called before a node's request changes an object.
	OnWrite  func(node record.NodeID, key string, data []byte)
	OnDelete func(node record.NodeID, key string)
	// OnRead, if set, is called when a node's request reads an object.
	OnRead func(node record.NodeID, key string)
	// Faulty enables random faults of individual requests. Condition applies to all requests.
	Faulty    bool
	Condition Condition

	w       *cluster.World
	opt     *scenario.TierOptions
	rng     prng.Source
	actor   cluster.ActorID
	pending []change // by ascending time
	recent  []recentChange
	hosts   []*host // by node
}

// change is a request that will take effect, whatever happens to its sender.
type change struct {
	at    clock.Time
	key   string
	apply func()
}

// recentChange is what a stale listing may not show yet.
type recentChange struct {
	at      clock.Time
	key     string
	existed bool
	size    int64
}

// maxListingLag is how long a listing may lag behind.
const maxListingLag = 150 * clock.Millisecond

// New creates the store of a simulated cluster. objects may be the content of another cluster's store.
func New(w *cluster.World, objects *memstore.Store) *Store {
	s := &Store{Objects: objects, w: w, opt: &w.Opt.Tier, rng: scenario.Source(w.Opt.Seed, scenario.ForTier+1),
		hosts: make([]*host, len(w.Opt.Nodes))}
	objects.PageSize = scenario.Pick(&s.rng, 1000, 1000, 5)
	s.actor, w.Objects = w.AddActor(s), s
	w.AtClose(s.close)
	return s
}

// Settled reports whether all requests that will take effect have done so.
func (s *Store) Settled() bool { return len(s.pending) == 0 }

// Wake implements cluster.Actor.
func (s *Store) Wake() {
	for len(s.pending) > 0 && s.pending[0].at <= s.w.Now {
		c := s.pending[0]
		s.pending = s.pending[1:]
		old, existed := s.Objects.Bytes(c.key)
		s.recent = slices.DeleteFunc(s.recent, func(r recentChange) bool { return r.at < s.w.Now-maxListingLag })
		s.recent = append(s.recent, recentChange{s.w.Now, c.key, existed, int64(len(old))})
		c.apply()
	}
}

func (s *Store) schedule(after clock.Time, key string, apply func()) {
	at := s.w.Now + after
	i := len(s.pending)
	for i > 0 && s.pending[i-1].at > at {
		i--
	}
	s.pending = slices.Insert(s.pending, i, change{at, key, apply})
	s.w.WakeAt(at, s.actor)
}

// requestOutcome describes what happens to one request.
type requestOutcome struct {
	respondAfter clock.Time // delay until the sender receives its response or times out
	applyAfter   clock.Time // delay until the request takes effect; negative if it never does
	err          error
	corrupt      bool // a download is corrupt, or a listing is stale
}

type storeError string

func (e storeError) Error() string { return string(e) }

const (
	errDown      storeError = "503 Service Unavailable"
	errForbidden storeError = "403 Forbidden"
	errTimeout   storeError = "the request has timed out"
	errReset     storeError = "the connection was reset"
)

func (s *Store) randomDelay(limit clock.Time) clock.Time {
	return 1 + clock.Time(s.rng.N(uint64(limit)))
}

func (s *Store) randomOutcome() requestOutcome {
	timeout := clock.Time(s.opt.TimeoutMs) * clock.Millisecond
	delay := s.randomDelay(scenario.Pick(&s.rng, 2*clock.Millisecond, 2*clock.Millisecond, 20*clock.Millisecond))
	if s.Condition == Slow {
		delay = s.randomDelay(timeout)
	}
	f := requestOutcome{respondAfter: delay, applyAfter: s.randomDelay(delay)}
	kind := -1
	if s.Faulty && s.opt.FailOneIn > 0 && s.rng.IntN(s.opt.FailOneIn) == 0 {
		kind = s.rng.IntN(6)
	}
	switch {
	case s.Condition == Down || kind == 0:
		f.applyAfter, f.err = -1, errDown
	case s.Condition == Forbidden:
		f.applyAfter, f.err = -1, errForbidden
	case s.Condition == Hanging || kind == 1:
		f = requestOutcome{respondAfter: timeout, applyAfter: -1, err: errTimeout}
	case kind == 2:
		f.err = errReset
		s.w.Reach(mark.StoreResponseLost)
	case kind == 3: // the request takes effect after its timeout, but within the grace period of a tombstone
		f = requestOutcome{respondAfter: timeout, applyAfter: timeout + s.randomDelay(timeout/2), err: errTimeout}
		s.w.Reach(mark.StoreAppliedLate)
	case kind > 3:
		f.corrupt = true
	}
	return f
}
