// Package explore visits every state of a small case, breadth first, and prints a shortest sequence of steps that
// leads to a failure. Start with Search. A Component makes real code usable as a part of a state, and a Network delays
// and repeats the messages between components. See design record 142.
package explore

import (
	"fmt"
	"hash/maphash"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// Step offers one possible step. The function do changes a shallow copy of the state, so it must replace whatever the
// state points to instead of modifying it. The name is formatted only after a failure.
type Step[S any] func(do func(*S), name ...any)

// Search describes a case. If S has a String method, a failure also shows the state after each step.
type Search[S comparable] struct {
	Start S
	// Steps offers all steps that are possible in a state, always in the same order. A step that panics is a failure.
	Steps func(s S, step Step[S])
	// Check is called once for each state, with a copy that it may change.
	Check func(s S) error
	// Key is equal for states that have the same future. If it is nil, states are compared with ==.
	Key func(s S) uint64
	// Depth limits the number of steps. If it is 0, the search ends when it finds no new state.
	Depth int
}

// edge records how a state was first reached: by which step of which earlier state.
type edge struct{ from, step int32 }

// Run fails the test at the first state that violates Check. Otherwise it logs the number of states.
func (x Search[S]) Run(t testing.TB) {
	t.Helper()
	states, depth, err := x.visit()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d states, up to %d steps", states, depth)
}

func (x Search[S]) visit() (states, depth int, err error) {
	if x.Key == nil {
		x.Key = func(s S) uint64 { return maphash.Comparable(seed, s) }
	}
	edges, at := []edge{{from: -1}}, edge{from: -1}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, x.describe(edges, at))
		}
	}()
	seen, level := map[uint64]bool{x.Key(x.Start): true}, []S{x.Start}
	for err = x.Check(x.Start); err == nil && (x.Depth == 0 || depth < x.Depth); depth++ {
		var next []S
		var from, to S
		step := func(do func(*S), _ ...any) {
			if err != nil {
				return
			}
			at.step++
			to = from
			do(&to)
			if key := x.Key(to); !seen[key] {
				seen[key], edges, next = true, append(edges, at), append(next, to)
				err = x.Check(to)
			}
		}
		for i := 0; i < len(level) && err == nil; i++ {
			from, at = level[i], edge{from: at.from + 1}
			x.Steps(from, step)
		}
		if level = next; len(level) == 0 {
			break
		}
	}
	return len(seen), depth, err
}

// describe repeats the steps that lead to an edge, and lists them.
func (x Search[S]) describe(edges []edge, last edge) (text string) {
	var path []int32
	for e := last; e.from >= 0; e = edges[e.from] {
		path = append(path, e.step)
	}
	defer func() { _ = recover() }() // the last step may panic again
	s := x.Start
	for i, taken := range slices.Backward(path) {
		x.Steps(s, func(do func(*S), name ...any) {
			if taken--; taken != 0 {
				return
			}
			text += fmt.Sprintf("%3d. %s", len(path)-i, fmt.Sprintln(name...))
			do(&s)
			if state, ok := any(s).(fmt.Stringer); ok {
				text += "       " + strings.ReplaceAll(state.String(), "\n", "\n       ") + "\n"
			}
		})
	}
	return text
}
