package seeded

import (
	"fmt"
	"runtime"
	"runtime/metrics"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
)

// scheduler parks goroutines at I/O seams and resumes them one at a time, in the order of their
// deadlines.
//
// time.Sleep is not enough for that. The bubble's clock stops while any goroutine waits for a
// mutex, so a goroutine that sleeps with a contended mutex never wakes up. While a parked goroutine
// may hold a mutex, the scheduler therefore advances only its own clock. The bubble's clock catches
// up afterwards.
type scheduler struct {
	queueMu sync.Mutex
	queue   []*parked // by deadline
	holders int       // parked goroutines that may hold a mutex
	now     time.Time // the latest deadline that has passed
	changed chan struct{}

	digest uint64 // of the seams in the order of resumption
	steps  int
}

type parked struct {
	seam     string
	deadline time.Time
	holder   bool
	resume   chan struct{}
}

// Sleep parks the caller, which must hold no mutex, for d.
func (r *Run) Sleep(d time.Duration) { r.park("sleep", d, false) }

// Delay parks the caller, which must hold no mutex, for a time that the seed decides.
func (r *Run) Delay(seam string) { r.park(seam, r.latency(seam), false) }

// DelayLocked is Delay for a caller that may hold a mutex. Other seams proceed meanwhile, but no
// timer fires.
func (r *Run) DelayLocked(seam string) { r.park(seam, r.latency(seam), true) }

// latency is mostly short, with a long tail. Even half of it is never zero: calls that do not park
// run in the order that Go's scheduler chooses.
func (r *Run) latency(seam string) time.Duration {
	limit := 100 * time.Millisecond
	switch n := r.IntN(seam, 200); {
	case n < 50:
		limit = time.Microsecond
	case n < 180:
		limit = 200 * time.Microsecond
	case n < 199:
		limit = 5 * time.Millisecond
	}
	return 2 + time.Duration(r.IntN(seam, int(limit)))
}

func (s *scheduler) park(seam string, d time.Duration, holder bool) {
	if *traceFlag {
		fmt.Println(time.Now().Format("04:05.000000"), " ", seam, "takes", d)
	}
	if d <= 0 {
		return
	}
	p := &parked{seam: seam, holder: holder, resume: make(chan struct{})}
	s.queueMu.Lock()
	if now := time.Now(); now.After(s.now) {
		s.now = now
	}
	p.deadline = s.now.Add(d)
	at := sort.Search(len(s.queue), func(i int) bool { return s.queue[i].deadline.After(p.deadline) })
	s.queue = slices.Insert(s.queue, at, p)
	if holder {
		s.holders++
	}
	s.queueMu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
	<-p.resume
}

// startScheduler returns the function that stops the scheduler. Goroutines that are parked then
// stay parked, and count as leaked.
func (s *scheduler) startScheduler() (stop func()) {
	s.changed = make(chan struct{}, 1)
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		s.schedule(quit)
	}()
	return func() {
		close(quit)
		<-done
	}
}

func (s *scheduler) schedule(quit <-chan struct{}) {
	active := []metrics.Sample{
		{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		settle(active)
		timer.Reset(s.resumeNext())
		select {
		case <-quit:
			return
		case <-s.changed:
		case <-timer.C:
		}
	}
}

// settle yields until all other goroutines are blocked. Unlike synctest.Wait, it accepts goroutines
// that wait for a mutex. Only the repeatability of a seed depends on it, so it may give up.
func settle(active []metrics.Sample) {
	for range 100 {
		runtime.Gosched()
		if metrics.Read(active); active[0].Value.Uint64()+active[1].Value.Uint64() <= 1 {
			return
		}
	}
}

// resumeNext resumes the first goroutine if it is due, and otherwise returns how long to wait.
func (s *scheduler) resumeNext() time.Duration {
	s.queueMu.Lock()
	defer s.queueMu.Unlock()
	if len(s.queue) == 0 {
		return time.Hour
	}
	p := s.queue[0]
	if wait := time.Until(p.deadline); wait > 0 && s.holders == 0 {
		return wait
	}
	s.queue = slices.Delete(s.queue, 0, 1)
	if p.holder {
		s.holders--
	}
	if p.deadline.After(s.now) {
		s.now = p.deadline
	}
	s.steps++
	s.digest = s.digest*1099511628211 ^ xxhash.Sum64String(p.seam)
	close(p.resume)
	select {
	case s.changed <- struct{}{}: // a timer would not wake the scheduler while the clock is stopped
	default:
	}
	return time.Hour
}
