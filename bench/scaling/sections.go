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
	executeFunc   = "odradek/disk/store.(*writer).execute"
	endFunc       = "odradek/disk/store.(*lane).endRound"
	syncFunc      = "odradek/disk/store.(*lane).syncStage"
	writebackFunc = "odradek/disk/store.(*lane).writebackStage"
)

// shares are the percentages of a node's CPU time in the sections that run on one goroutine at a time.
type shares struct {
	turn   float64 // the core, and whatever runs between its steps
	step   float64 // the part of turn in Core.Step
	locked float64 // under the lock of a log directory
	sync   float64 // the directory's sync stage, including its part of locked
	behind float64 // the directory's write-back stage
}

func (s shares) largest() float64 { return max(s.turn, s.locked, s.sync, s.behind) }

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
		if in(attendFunc) { // any goroutine that brings an event may run the core
			s.turn += percent(stack.Time)
			add(&s.step, in(stepFunc))
			continue
		}
		add(&s.locked, holdsLock(stack.Functions))
		add(&s.sync, in(syncFunc))
		add(&s.behind, in(writebackFunc))
	}
	if s.turn == 0 {
		return s, errors.New("the CPU profile has no samples of the core; raise --length")
	}
	return s, nil
}

// holdsLock reports whether a stack is in a function that locks the directory, and is not still waiting for that lock.
func holdsLock(stack []string) bool {
	at := slices.IndexFunc(stack, func(f string) bool { return f == reserveFunc || f == executeFunc || f == endFunc })
	return at == 0 || at > 0 && !strings.HasSuffix(stack[at-1], "sync.(*Mutex).Lock")
}
