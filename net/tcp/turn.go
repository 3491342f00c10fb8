package tcp

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"odradek/net/tcp/fair"
)

// HeavyWorkers is how many principals can do heavy work at the same time.
const HeavyWorkers = 2

// Turn limits work that costs far more than the bytes that ask for it: a batch that decompresses to a hundred times
// its size, or a request that is larger than heavyBytes. A principal does one piece at a time. While producers
// are active, it also rests between two pieces, so that few of their requests meet one. The zero value is ready.
type Turn struct {
	once    sync.Once
	workers *fair.Slots
	epoch   time.Time
	ended   chan struct{}
	closing sync.Once

	produced atomic.Int64 // when the latest Produce request arrived, in nanoseconds since epoch

	mu         sync.Mutex
	principals map[string]*heavyUser
}

// heavyUser is a principal that has work waiting, or a rest to finish.
type heavyUser struct {
	callers int           // guarded by Turn.mu
	gate    chan struct{} // its holder owns the other fields; under testing/synctest, a mutex would stop the clock

	began time.Time // of the previous piece
	took  time.Duration
}

func (u *heavyUser) rested() time.Time { return u.began.Add(u.took + restAfter(u.took)) }

func (t *Turn) init() {
	t.once.Do(func() {
		t.workers, t.epoch, t.ended = fair.NewSlots(HeavyWorkers), time.Now(), make(chan struct{})
		t.principals = map[string]*heavyUser{}
	})
}

// Close ends all rests: what waits is done, one after the other. It may be called again.
func (t *Turn) Close() {
	t.init()
	t.closing.Do(func() { close(t.ended) })
}

const (
	restLeast = 3 // times the work
	restMost  = 99
	restStep  = 50 * time.Microsecond // of work raises the rest by one time
	restMax   = 10 * time.Second
)

// restAfter is the longest rest after a piece of work. Short pieces get a quarter of a core, and pieces of five
// milliseconds or more get a hundredth, which keeps them out of the 99th percentile of other requests.
func restAfter(work time.Duration) time.Duration {
	times := min(max(work/restStep, restLeast), restMost)
	return min(times*work, restMax)
}

// noteProduce records the arrival of a Produce request. It writes shared memory at most once per millisecond.
func (t *Turn) noteProduce(arrived time.Time) {
	t.init()
	if at := int64(arrived.Sub(t.epoch)); at-t.produced.Load() >= int64(time.Millisecond) {
		t.produced.Store(at)
	}
}

// Do does a principal's work in its turn.
func (t *Turn) Do(principal string, work func()) {
	t.DoChecked(principal, func() bool { work(); return false })
}

// DoChecked is Do for work that may turn out to be ordinary. No rest follows in that case.
func (t *Turn) DoChecked(principal string, work func() (ordinary bool)) {
	t.init()
	u := t.join(principal)
	u.gate <- struct{}{}
	defer t.leave(u)
	t.rest(u)
	_ = t.workers.Acquire(context.Background(), principal) // fails only if the context ends
	defer t.workers.Release(principal)
	u.began = time.Now()
	u.took = 0
	if !work() {
		u.took = time.Since(u.began)
	}
}

// rest ends when it is over, when the turn is closed, or when no producer has come for as long as the work took.
func (t *Turn) rest(u *heavyUser) {
	for {
		produced := t.epoch.Add(time.Duration(t.produced.Load()))
		wait := min(time.Until(u.rested()), time.Until(produced.Add(u.took)))
		if wait <= 0 || !produced.After(u.began) { // the work's own request arrived before it began
			return
		}
		select {
		case <-time.After(wait):
		case <-t.ended:
			return
		}
	}
}

func (t *Turn) join(principal string) *heavyUser {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(t.principals, func(_ string, u *heavyUser) bool { return u.callers == 0 && u.rested().Before(now) })
	if t.principals[principal] == nil {
		t.principals[principal] = &heavyUser{gate: make(chan struct{}, 1)}
	}
	t.principals[principal].callers++
	return t.principals[principal]
}

func (t *Turn) leave(u *heavyUser) {
	t.mu.Lock()
	defer t.mu.Unlock()
	u.callers--
	<-u.gate
}
