package segment

import (
	"sync"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

const (
	// ReadAheadLease is how long a fetch may rely on a verification, from the time at which that began.
	ReadAheadLease contract.Instant = 2_000_000_000
	// maxCursors is the number of fetches that ReadAhead remembers from one lease.
	maxCursors = 4096
)

// ReadAhead verifies the next fetch of a sequential reader while the current response is sent (design record 119). It
// starts no goroutine: its host runs each Prefetch. It is safe for concurrent use.
//
// A fetch skips the verification of an extent only if a Prefetch has found the same bytes of the same file intact, the
// file has not been cut since, and the core knows no corruption in the log. Each Prefetch serves one fetch.
type ReadAhead struct {
	Limits limit.Scale

	minBytes int64
	now      func() contract.Instant

	mu sync.Mutex // guards the following fields
	// A cursor is where a recent fetch has ended. Its value is nil if no Prefetch was planned. Once per lease, recent
	// replaces older, so that abandoned cursors disappear.
	recent, older map[cursor]*Prefetch
	rotatedAt     contract.Instant
}

type cursor struct {
	log  stream.ID
	next record.Offset
}

// NewReadAhead returns a ReadAhead that follows the fetches which return at least minBytes of a partition.
func NewReadAhead(minBytes int64, now func() contract.Instant) *ReadAhead {
	return &ReadAhead{minBytes: minBytes, now: now}
}

// Answer executes a Locate job like the function Answer. It also returns the reads that the host should run in the
// background. The host may drop any of them.
func (r *ReadAhead) Answer(job *contract.Job, views Views, codec Decompressor) (contract.Event, []*Prefetch) {
	var planned []*Prefetch
	locate := func(v View, q contract.LocatePartition, budget int64, whole bool) contract.LocatedPartition {
		// A Prefetch has the full size, so it is kept for a later fetch if earlier partitions have used the budget.
		fullSize := min(int64(q.MaxBytes), job.Budget)
		if !q.MayReadAhead || budget < fullSize {
			return v.LocateIntact(q, budget, whole, codec)
		}
		ahead, sequential := r.take(cursor{q.Stream, q.From})
		found, next := v.locateIntact(q, budget, whole, codec, ahead.await())
		if q.From < next && next < q.Limit && sizeOf(found.Extents) >= r.minBytes {
			q.From, q.MaxBytes = next, int32(fullSize)
			if p := r.remember(q, sequential); p != nil {
				planned = append(planned, p)
			}
		}
		return found
	}
	return contract.Event{Kind: contract.EvLocated, Job: job.ID, Located: locateAll(job, views, locate)}, planned
}

func sizeOf(extents []stream.Extent) (bytes int64) {
	for _, x := range extents {
		bytes += int64(x.Len)
	}
	return bytes
}

// take removes a cursor, and reports whether it existed.
func (r *ReadAhead) take(at cursor) (p *Prefetch, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := r.now(); r.recent == nil || now-r.rotatedAt > ReadAheadLease {
		r.older = r.recent
		if now-r.rotatedAt > 2*ReadAheadLease {
			r.older = nil
		}
		r.recent = map[cursor]*Prefetch{}
		r.rotatedAt = now
	}
	if p, found = r.recent[at]; !found {
		p, found = r.older[at]
	}
	delete(r.recent, at)
	delete(r.older, at)
	return p, found
}

// remember adds the cursor for a reader's next fetch. It plans a Prefetch only for a sequential reader, so that a
// single fetch costs no second read.
func (r *ReadAhead) remember(next contract.LocatePartition, sequential bool) (p *Prefetch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := cursor{next.Stream, next.From}
	if r.recent[at] != nil || len(r.recent) >= r.Limits.Of(maxCursors) {
		return nil
	}
	if sequential {
		p = &Prefetch{query: next, now: r.now}
	}
	r.recent[at] = p
	return p
}

// Prefetch is the verification of a fetch that has not arrived yet.
type Prefetch struct {
	query contract.LocatePartition
	now   func() contract.Instant

	once    sync.Once // either Run or await begins it; the following fields are final when it is done
	beganAt contract.Instant
	intact  []verifiedExtent
}

// verifiedExtent identifies bytes that were intact. A repair, a compaction or a move replaces the file, and a
// truncation changes cuts, so no later content is equal to it.
type verifiedExtent struct {
	file   vfs.File
	cuts   uint32
	extent stream.Extent
	end    batchscan.Place
}

// Run reads and verifies the batches, unless the fetch has arrived first. It returns the intact extents, and leaves the
// reporting of corruption to the fetch.
func (p *Prefetch) Run(views Views) (intact []stream.Extent) {
	p.once.Do(func() {
		p.beganAt = p.now()
		v, done, ok := views(p.query.Stream)
		if !ok {
			return
		}
		defer done()
		// After an error, there are no extents.
		extents, _, _ := v.extents(p.query.From, min(p.query.Limit, v.next), int64(p.query.MaxBytes), true)
		for _, x := range extents {
			s := v.segment(v.indexOf(x.Base))
			end, err := v.intactEnd(s, x, nil)
			if err != nil {
				return
			}
			p.intact = append(p.intact, verifiedExtent{s.file, s.cuts, x, end})
			intact = append(intact, x)
		}
	})
	return intact
}

// await returns the extents on which a fetch may rely. It waits for a Run that is in progress, and cancels one that has
// not begun. p may be nil.
func (p *Prefetch) await() []verifiedExtent {
	if p == nil {
		return nil
	}
	p.once.Do(func() {})
	if p.now()-p.beganAt > ReadAheadLease {
		return nil
	}
	return p.intact
}
