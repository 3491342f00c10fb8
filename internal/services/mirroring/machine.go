// Package mirroring implements the cluster mirroring logic that runs outside the broker's core. The [Copier] copies
// records, [Rounds] periodically copies topics, configs, ACLs and committed offsets, and procedures such as [Promote]
// implement the CLI commands. The package does no I/O itself, so the simulator runs the same code as production.
//
// Each component is a [Machine]: a state machine that returns requests for its caller (the host) to send to the local
// cluster or to the source cluster. The Copier is event-driven. The other components are sequential code that runs on a
// [Session], and a [Task] wraps such code in a Machine.
//
// See design record 86.
package mirroring

import (
	"iter"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/record"
)

// All durations are in nanoseconds.
const (
	millisecond int64 = 1_000_000
	second            = 1000 * millisecond
	never       int64 = math.MaxInt64
)

// Side selects the local cluster or the source cluster.
type Side uint8

// The values of Side.
const (
	Local Side = iota
	Source
)

// Now holds the current monotonic and wall-clock times.
type Now struct {
	Mono int64 // nanoseconds; it never decreases
	Wall record.UnixMillis
}

// Call is a request that the host must send to one of the clusters. The host must give each machine its own client for
// each cluster, because a long-polling fetch blocks other requests on its connection.
type Call struct {
	ID   uint64
	Side Side
	proto.Operation
}

// Result is the outcome of a Call. The machine retains the response, so the host must not reuse its memory.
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
	now        Now
	lastCallID uint64
	calls      []Call
	pending    map[uint64]func(Result)
	sessions   []*Session
	quotas     quotaDelays
}

func (l *loop) send(side Side, op proto.Operation, then func(Result)) {
	if l.lastCallID++; l.pending == nil {
		l.pending = map[uint64]func(Result){}
	}
	l.pending[l.lastCallID] = func(r Result) {
		if r.Err == nil {
			l.quotas.observe(l.now.Mono, side, r.Response)
		}
		then(r)
	}
	l.calls = append(l.calls, Call{l.lastCallID, side, op})
}

// machineClosed is the panic value that unwinds a session's coroutine when its machine is closed.
type machineClosed struct{}

func (l *loop) start(o Options, body func(*Session)) {
	s := &Session{loop: l, Options: o.withDefaults()}
	s.resume, s.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (machineClosed{}) {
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
