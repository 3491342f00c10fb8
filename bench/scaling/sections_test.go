package scaling

import (
	"strings"
	"testing"
	"time"

	"odradek/bench/profile"
	"odradek/internal/testkit/pathcheck"
)

func TestSharesOf(t *testing.T) {
	p := &profile.Summary{Total: 100}
	if _, err := sharesOf(p); err == nil {
		t.Error("a profile without the core was accepted")
	}
	add := func(percent time.Duration, stack ...string) {
		p.Stacks = append(p.Stacks, profile.Stack{Time: percent, Functions: stack})
	}
	add(1, "work", stepFunc, attendFunc)
	add(2, "write", attendFunc, syncFunc) // the sync stage runs the core
	add(4, executeFunc)
	add(8, "futex", "sync.(*Mutex).Lock", reserveFunc) // waits for the lock
	add(16, "sync.(*Mutex).Lock", "publish", endFunc, syncFunc)
	add(32, "fdatasync", syncFunc)
	add(5, writebackFunc)
	add(3, "memmove", "odradek/disk/store.(*lane).beginCommit", commitFunc)
	add(7, "io_submit", commitFunc)
	got, err := sharesOf(p)
	want := shares{coreLoop: 3, step: 1, locked: 23, sync: 48, writeback: 5, commit: 10}
	if got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

// TestFunctionsExist detects a renamed function, whose section would otherwise silently have no samples.
func TestFunctionsExist(t *testing.T) {
	for _, name := range append([]string{attendFunc, stepFunc, syncFunc, writebackFunc, commitFunc}, lockingFuncs...) {
		dir, function, _ := strings.Cut(strings.TrimPrefix(name, "odradek/"), ".")
		pathcheck.Functions(t, "the functions of the sections", dir, function)
	}
}

func TestLoads(t *testing.T) {
	if loads, err := Loads([]string{"unbatched"}); err != nil || len(loads) != 1 || loads[0].Cell.Batch != 0 {
		t.Errorf("got %+v, %v", loads, err)
	}
	if _, err := Loads([]string{"16k"}); err == nil {
		t.Error("an unknown load was accepted")
	}
}
