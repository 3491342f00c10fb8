package scaling

import (
	"errors"
	"slices"
	"strings"
	"time"

	"odradek/bench/profile"
)

// These function names assign profile samples to the serial sections. TestFunctionsExist keeps them current.
const (
	attendFunc    = "odradek/node/runtime.(*mailbox).attend"
	stepFunc      = "odradek/core.(*Core).Step"
	reserveFunc   = "odradek/disk/store.(*writer).reserve"
	executeFunc   = "odradek/disk/store.(*lane).write"
	endFunc       = "odradek/disk/store.(*lane).endRound"
	syncFunc      = "odradek/disk/store.(*lane).syncStage"
	writebackFunc = "odradek/disk/store.(*lane).writebackStage"
	commitFunc    = "odradek/disk/store.(*lane).commitStage"
)

// lockingFuncs run with the lock of a log directory. write copies appends into tails, and beginCommit copies them
// from there into a journal record.
var lockingFuncs = []string{reserveFunc, executeFunc, endFunc, "odradek/disk/store.(*lane).beginCommit",
	"odradek/disk/segment.(*Dir).EndCommit", "odradek/disk/store.(*lane).begin",
	"odradek/disk/store.(*lane).takeTailWrites"}

// commitGoroutines is the number of goroutines that share the work of the commit stage.
const commitGoroutines = 2

// shares holds the percentage of a node's CPU time that is spent in each serial section. A serial section is code that
// only one goroutine can run at a time.
type shares struct {
	coreLoop  float64 // the core and the work between its steps
	step      float64 // the part of coreLoop that is spent in Core.Step
	locked    float64 // code that holds the lock of a log directory
	sync      float64 // the log directory's sync stage, including its time under the lock
	writeback float64 // the log directory's writeback stage
	commit    float64 // the log directory's commit stage, including its time under the lock
}

func (s shares) largest() float64 {
	return max(s.coreLoop, s.locked, s.sync, s.writeback, s.commit/commitGoroutines)
}

// sharesOf assigns the samples of a profile to the sections.
func sharesOf(p *profile.Summary) (s shares, err error) {
	percent := func(t time.Duration) float64 { return 100 * float64(t) / float64(p.Total) }
	for _, stack := range p.Stacks {
		in := func(function string) bool { return slices.Contains(stack.Functions, function) }
		add := func(to *float64, applies bool) {
			if applies {
				*to += percent(stack.Time)
			}
		}
		if in(attendFunc) { // any goroutine that delivers an event may run the core
			s.coreLoop += percent(stack.Time)
			add(&s.step, in(stepFunc))
			continue
		}
		add(&s.locked, holdsLock(stack.Functions))
		add(&s.sync, in(syncFunc))
		add(&s.writeback, in(writebackFunc))
		add(&s.commit, in(commitFunc))
	}
	if s.coreLoop == 0 {
		return s, errors.New("the CPU profile has no samples of the core; raise --length")
	}
	return s, nil
}

// holdsLock reports whether a stack is in a function that locks the directory, and is not still waiting for that lock.
func holdsLock(stack []string) bool {
	at := slices.IndexFunc(stack, func(f string) bool { return slices.Contains(lockingFuncs, f) })
	return at == 0 || at > 0 && !strings.HasSuffix(stack[at-1], "sync.(*Mutex).Lock")
}
