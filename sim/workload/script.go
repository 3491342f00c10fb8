package workload

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Script is a client process whose logic is sequential code in a coroutine.
type Script struct {
	Process
	w         *Driver
	coroutine *cluster.Coroutine

	sleeps bool
	until  Time
	done   *proto.Completion
}

// LaunchScript starts a process that runs body and then exits.
func (w *Driver) LaunchScript(rng *prng.Source, name string, body func(*Script)) *Script {
	s := &Script{w: w, sleeps: true}
	cfg := proto.Config{RequestTimeout: int64(scenario.Pick(rng, Second, 2*Second)), ConnectTimeout: int64(Second)}
	s.Process = w.Launch(name, rng.Split(), cfg, s)
	s.coroutine = cluster.NewCoroutine(func() {
		body(s)
		s.Kill()
	})
	w.AtClose(s.coroutine.Cancel)
	return s
}

// Work implements Application.
func (s *Script) Work() {
	if s.sleeps && s.w.Now >= s.until || !s.sleeps && s.done != nil {
		s.coroutine.Resume()
	}
}

// Due implements Application.
func (s *Script) Due() (Time, bool) {
	if s.sleeps {
		return s.until, true
	}
	return s.w.Now, s.done != nil
}

// Done implements Application.
func (s *Script) Done(d *proto.Completion) {
	kept := *d
	s.done = &kept
}

// Sleep suspends the script.
func (s *Script) Sleep(d Time) {
	s.sleeps, s.until = true, s.w.Now+d
	s.coroutine.Suspend()
}

// SleepUpTo sleeps for a random time up to a limit.
func (s *Script) SleepUpTo(limit Time) { s.Sleep(Time(s.Random().N(uint64(limit + 1)))) }

// Await returns the completion of the operation that the script has started.
func (s *Script) Await() *proto.Completion {
	for s.sleeps = false; s.done == nil; {
		s.coroutine.Suspend()
	}
	done := s.done
	s.done = nil
	return done
}

// Call sends a request once, and returns its response, or nil.
func (s *Script) Call(target proto.Target, req kmsg.Request) kmsg.Response {
	s.Do(proto.Operation{Request: req, Target: target, MaxVersion: -1, OneTry: true, Timeout: int64(2 * Second)})
	return s.Await().Response
}

// Within repeats an attempt until it succeeds, and reports whether it succeeded within the time limit.
func (s *Script) Within(limit Time, attempt func() bool) bool {
	for deadline := s.w.Now + limit; !attempt(); s.Sleep(100 * Millisecond) {
		if s.w.Now > deadline {
			return false
		}
	}
	return true
}

// Insist repeats an attempt until it succeeds. If it never does, the run fails at its own time limit.
func (s *Script) Insist(attempt func() bool) { s.Within(1<<60, attempt) }

// OneIn returns true with a probability of 1/n.
func (s *Script) OneIn(n int) bool { return s.Random().IntN(n) == 0 }
