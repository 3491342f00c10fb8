// Package mirroring makes all decisions of cluster mirroring outside the broker's core: the copier, the rounds, and
// the procedures of the commands. It is pure, so the simulator runs the same code as production.
//
// Everything is a [Machine], which asks its host to send requests to the local cluster or the source. The [Copier] is
// driven by events. The rest is sequential code on a [Session], which a [Task] turns into a Machine.
package mirroring

import (
	"iter"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
)

// Durations count nanoseconds.
const (
	millisecond int64 = 1_000_000
	second            = 1000 * millisecond
	never       int64 = math.MaxInt64
)

// Side is one of the two clusters.
type Side uint8

// The sides.
const (
	Local Side = iota
	Source
)

// Now is the time of a step.
type Now struct {
	Mono int64 // nanoseconds; it never decreases
	Wall record.UnixMillis
}

// Call is an operation for the host's client of one side. Each machine needs its own two clients, because a waiting
// fetch delays the other requests of its connection.
type Call struct {
	ID   uint64
	Side Side
	proto.Operation
}

// Result ends a Call. The machine keeps the response, so it must not alias memory that the host reuses.
type Result struct {
	ID       uint64
	Response kmsg.Response
	Err      error
}

// Machine is a deterministic state machine. Its host calls one method at a time.
type Machine interface {
	// Step takes the results that have arrived, and returns new calls. Each call must get exactly one result.
	Step(now Now, results []Result) []Call
	// Deadline returns the monotonic time at which Step must be called even without a result.
	Deadline() (at int64, ok bool)
	// Close releases the machine's coroutines.
	Close()
}

// loop matches results with calls, and resumes sessions.
type loop struct {
	now      Now
	last     uint64
	calls    []Call
	pending  map[uint64]func(Result)
	sessions []*Session
}

func (l *loop) send(side Side, op proto.Operation, then func(Result)) {
	if l.last++; l.pending == nil {
		l.pending = map[uint64]func(Result){}
	}
	l.pending[l.last], l.calls = then, append(l.calls, Call{l.last, side, op})
}

// closed unwinds the coroutine of a session whose machine is closed.
type closed struct{}

func (l *loop) start(o Options, body func(*Session)) {
	s := &Session{loop: l, Options: o.withDefaults()}
	s.resume, s.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (closed{}) {
				panic(cause)
			}
		}()
		s.yield = yield
		body(s)
		s.ready, s.until = nil, never
	})
	l.sessions = append(l.sessions, s)
}

func (l *loop) deliver(now Now, results []Result) {
	l.now = now
	for _, r := range results {
		if then := l.pending[r.ID]; then != nil {
			delete(l.pending, r.ID)
			then(r)
		}
	}
}

func (l *loop) runSessions() {
	for again := true; again; {
		again = false
		for _, s := range l.sessions {
			if s.until <= l.now.Mono || s.ready != nil && s.ready() {
				s.resume()
				again = true
			}
		}
	}
}

func (l *loop) takeCalls() []Call {
	calls := l.calls
	l.calls = nil
	return calls
}

// Deadline implements Machine.
func (l *loop) Deadline() (int64, bool) {
	at := never
	for _, s := range l.sessions {
		at = min(at, s.until)
	}
	return at, at != never
}

// Close implements Machine.
func (l *loop) Close() {
	for _, s := range l.sessions {
		s.stop()
	}
	l.sessions = nil
}

// Task is a Machine that runs one procedure, such as Promote.
type Task struct {
	loop
	done bool
	err  error
}

// NewTask returns a task. Its first Step starts the procedure.
func NewTask(o Options, procedure func(*Session) error) *Task {
	t := &Task{}
	t.start(o, func(s *Session) { t.err = procedure(s); t.done = true })
	return t
}

// Step implements Machine.
func (t *Task) Step(now Now, results []Result) []Call {
	t.deliver(now, results)
	t.runSessions()
	return t.takeCalls()
}

// Done reports whether the procedure has returned, and its error.
func (t *Task) Done() (bool, error) { return t.done, t.err }
