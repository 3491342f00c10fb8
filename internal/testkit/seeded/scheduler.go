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

// scheduler parks goroutines at I/O calls and resumes them one at a time, in the order of their deadlines. Each place
// where a goroutine can be parked has a name, which is called a seam.
//
// time.Sleep cannot be used for this. The fake clock of a testing/synctest bubble stops while any goroutine waits for a
// mutex, so a goroutine that sleeps while holding a contended mutex never wakes up. While a parked goroutine may hold a
// mutex, the scheduler therefore advances only its own clock. The fake clock catches up afterwards.
type scheduler struct {
	queueMu      sync.Mutex
	queue        []*parkedGoroutine // sorted by deadline
	mutexHolders int                // parked goroutines that may hold a mutex
	now          time.Time          // the latest deadline that has passed
	changed      chan struct{}

	digest uint64 // a hash of the seams, in the order in which they resumed
	steps  int
}

type parkedGoroutine struct {
	seam         string
	deadline     time.Time
	mayHoldMutex bool
	resume       chan struct{}
}

// Sleep parks the caller, which must hold no mutex, for d.
func (r *Run) Sleep(d time.Duration) { r.park("sleep", d, false) }

// Delay parks the caller, which must hold no mutex, for a time that the seed decides.
func (r *Run) Delay(seam string) { r.park(seam, r.latency(seam), false) }

// DelayLocked is like Delay, for a caller that may hold a mutex. Other parked goroutines resume meanwhile, but no timer
// fires.
func (r *Run) DelayLocked(seam string) { r.park(seam, r.latency(seam), true) }

// latency returns a random delay that is usually short, with a long tail. It is at least 2 ns, so that it is still
// non-zero when halved. A call with no delay would not park, and Go's scheduler would then decide the order.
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
	p := &parkedGoroutine{seam: seam, mayHoldMutex: holder, resume: make(chan struct{})}
	s.queueMu.Lock()
	if now := time.Now(); now.After(s.now) {
		s.now = now
	}
	p.deadline = s.now.Add(d)
	at := sort.Search(len(s.queue), func(i int) bool { return s.queue[i].deadline.After(p.deadline) })
	s.queue = slices.Insert(s.queue, at, p)
	if holder {
		s.mutexHolders++
	}
	s.queueMu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
	<-p.resume
}

// startScheduler starts the scheduler, and returns a function that stops it. Goroutines that are still parked at that
// point never resume, and are reported as leaked.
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
		waitUntilOthersBlock(active)
		timer.Reset(s.resumeNext())
		select {
		case <-quit:
			return
		case <-s.changed:
		case <-timer.C:
		}
	}
}

// waitUntilOthersBlock yields until all other goroutines are blocked. Unlike synctest.Wait, it treats a goroutine that
// waits for a mutex as blocked. It gives up after 100 attempts, which affects only how repeatable a run is.
func waitUntilOthersBlock(active []metrics.Sample) {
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
	if wait := time.Until(p.deadline); wait > 0 && s.mutexHolders == 0 {
		return wait
	}
	s.queue = slices.Delete(s.queue, 0, 1)
	if p.mayHoldMutex {
		s.mutexHolders--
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
