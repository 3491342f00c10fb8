package tiered

import (
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

const (
	millisecond = clock.Millisecond
	second      = clock.Second
)

// script is a client process whose logic is sequential code in a coroutine.
type script struct {
	workload.Process
	w      *workload.Driver
	name   string
	rng    *prng.Source
	resume func() (struct{}, bool)
	yield  func(struct{}) bool

	sleeps bool
	until  clock.Time
	done   *proto.Completion
}

// stopped unwinds the coroutine when the run has ended.
type stopped struct{}

func launch(w *workload.Driver, rng *prng.Source, name string, body func(*script)) {
	s := &script{w: w, name: name, sleeps: true}
	cfg := proto.Config{RequestTimeout: int64(scenario.Pick(rng, second, 2*second)), ConnectTimeout: int64(second)}
	s.Process = w.Launch(name, rng.Split(), cfg, s)
	s.rng = s.Random()
	resume, cancel := iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (stopped{}) {
				panic(cause)
			}
		}()
		s.yield = yield
		body(s)
		s.Kill()
	})
	s.resume = resume
	w.AtClose(cancel)
}

// Work implements workload.Application.
func (s *script) Work() {
	if s.sleeps && s.w.Now >= s.until || !s.sleeps && s.done != nil {
		s.resume()
	}
}

// Due implements workload.Application.
func (s *script) Due() (clock.Time, bool) {
	if s.sleeps {
		return s.until, true
	}
	return s.w.Now, s.done != nil
}

// Done implements workload.Application.
func (s *script) Done(d *proto.Completion) {
	kept := *d
	s.done = &kept
}

func (s *script) suspend() {
	if !s.yield(struct{}{}) {
		panic(stopped{})
	}
}

func (s *script) sleep(d clock.Time) {
	s.sleeps, s.until = true, s.w.Now+d
	s.suspend()
}

// pause sleeps for a random time up to a limit.
func (s *script) pause(limit clock.Time) { s.sleep(clock.Time(s.rng.N(uint64(limit + 1)))) }

// await returns the completion of the operation that the script has started.
func (s *script) await() *proto.Completion {
	for s.sleeps = false; s.done == nil; {
		s.suspend()
	}
	done := s.done
	s.done = nil
	return done
}

// call sends a request once, and returns its response, or nil.
func (s *script) call(target proto.Target, req kmsg.Request) kmsg.Response {
	s.Do(proto.Operation{Request: req, Target: target, MaxVersion: -1, OneTry: true, Timeout: int64(2 * second)})
	return s.await().Response
}

// within repeats an attempt until it succeeds, and reports whether it did in time.
func (s *script) within(limit clock.Time, attempt func() bool) bool {
	for deadline := s.w.Now + limit; !attempt(); s.sleep(100 * millisecond) {
		if s.w.Now > deadline {
			return false
		}
	}
	return true
}

// insist repeats an attempt until it succeeds. The run's own limit ends a script that never does.
func (s *script) insist(attempt func() bool) { s.within(1<<60, attempt) }

func (s *script) oneIn(n int) bool { return s.rng.IntN(n) == 0 }

func (s *script) now() int64 { return int64(s.w.Now) }

func (s *script) wall() record.UnixMillis { return trueTime(s.w.World) }
