package tcp

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// hugeFrame is the size above which a request leaves a part of the budget to batches of the default maximum size.
const hugeFrame = 2 << 20

// reservations admits large requests to the budget of Frames. A request reserves its whole size before its buffer
// grows, so every request that is being read can finish. Large requests never reserve the end of the budget, which
// keeps small requests flowing.
type reservations struct {
	promised atomic.Int64 // bytes that are reserved and not yet allocated
	queued   atomic.Int64 // number of waiting reservations

	mu      sync.Mutex        // guards the following fields
	queues  [2][]*reservation // in order of arrival: up to hugeFrame, and above
	parked  int64             // bytes that the waiting requests have already
	granted [2]int            // by queue
}

type reservation struct {
	size, held int64         // of the request, and of its buffer
	ready      chan struct{} // closed when it is granted
	since      time.Time
}

func (r *reservation) missing() int64 { return max(r.size-r.held, 0) }

func (r *reservation) queue() int {
	if r.size > hugeFrame {
		return 1
	}
	return 0
}

// fits reports whether the requests of a queue may take so many more bytes.
func (p *Frames) fits(queue int, bytes int64) bool {
	return p.used.Load()+p.large.promised.Load()+bytes <= p.budget/16*int64(15-2*queue)
}

// plentiful reports whether a request may get a buffer before it has a reservation.
func (p *Frames) plentiful() bool { return p.large.queued.Load() == 0 && p.fits(0, 0) }

// reserve queues a reservation, and grants it if it can. The caller must call unreserve in either case.
func (p *Frames) reserve(size, held int64) *reservation {
	r, l := &reservation{size: size, held: held, ready: make(chan struct{}), since: time.Now()}, &p.large
	l.mu.Lock()
	l.queues[r.queue()] = append(l.queues[r.queue()], r)
	l.parked += held
	l.queued.Add(1)
	l.mu.Unlock()
	p.grant()
	return r
}

// grant grants the reservations that fit. One that does not fit proceeds alone once the memory that can be released has
// been, because it may be larger than the budget.
func (p *Frames) grant() {
	l := &p.large
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.queues) - 1; i >= 0; i-- {
		for len(l.queues[i]) > 0 {
			r := l.queues[i][0]
			alone := l.granted == [2]int{} && p.used.Load()-l.parked <= p.budget/2
			if !p.fits(i, r.missing()) && !alone && !p.starves(r) {
				break
			}
			l.remove(r)
			l.granted[i]++
			l.promised.Add(r.missing())
			close(r.ready)
		}
	}
}

// starves reports whether smaller requests have long taken all memory that became free. One request of each queue may
// then use the end of the budget.
func (p *Frames) starves(r *reservation) bool {
	return p.large.granted[r.queue()] == 0 && p.used.Load()+p.large.promised.Load() < p.budget &&
		time.Since(r.since) > stallAfter/2
}

func (l *reservations) remove(r *reservation) {
	l.queues[r.queue()] = slices.DeleteFunc(l.queues[r.queue()], func(other *reservation) bool { return other == r })
	l.parked -= r.held
	l.queued.Add(-1)
}

// allocated records the size of the buffer of a granted reservation.
func (p *Frames) allocated(r *reservation, held int64) {
	before := r.missing()
	r.held = held
	p.large.promised.Add(r.missing() - before)
}

func (p *Frames) unreserve(r *reservation) {
	l := &p.large
	l.mu.Lock()
	if isClosed(r.ready) {
		l.granted[r.queue()]--
		l.promised.Add(-r.missing())
	} else {
		l.remove(r)
	}
	l.mu.Unlock()
	p.grant()
}
