// Package need lets a test declare its tier and the tools that it needs. Without a variable, all tests run except the
// long ones. The default tier of scripts/test sets ODRADEK_SHORT=1, which also skips the slow tests. scripts/test
// --long sets ODRADEK_LONG=1, which adds the long tests and makes Count return the larger counts.
package need

import (
	"os"
	"time"
)

// Environment variables. The value 1 enables each.
const (
	// LongVariable selects the long forms.
	LongVariable = "ODRADEK_LONG"
	// ShortVariable skips or shortens the slow tests.
	ShortVariable = "ODRADEK_SHORT"
	// StrictVariable turns a missing tool from a skip into a failure. .ci/run sets it.
	StrictVariable = "ODRADEK_REQUIRE_TOOLS"
)

// LongReason is the message of a test that Long skips.
const LongReason = "long test: set " + LongVariable + "=1 to run it"

// SlowReason is the message of a test that Slow skips.
const SlowReason = "slow test: unset " + ShortVariable + " to run it"

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Skip(args ...any)
	Fatal(args ...any)
}

// IsLong reports whether the long forms are selected.
func IsLong() bool { return os.Getenv(LongVariable) == "1" }

// IsStrict reports whether a missing tool is a failure.
func IsStrict() bool { return os.Getenv(StrictVariable) == "1" }

// Long skips the test unless the long forms are selected.
func Long(t TB) {
	t.Helper()
	if !IsLong() {
		t.Skip(LongReason)
	}
}

// IsShort reports whether the default tier is running. scripts/test --all runs the calling test again in its usual
// form. Call IsShort and Slow in the test function itself, where scripts/slow-tests looks for them.
func IsShort() bool { return os.Getenv(ShortVariable) == "1" }

// Slow moves the test from the default tier to scripts/test --all.
func Slow(t TB) {
	t.Helper()
	if IsShort() {
		t.Skip(SlowReason)
	}
}

// Count returns the value for the selected form, such as a number of seeds or a duration.
func Count[T any](short, long T) T {
	if IsLong() {
		return long
	}
	return short
}

// NoRace skips a test that measures time if the race detector is on, because it slows the code down too much.
func NoRace(t TB) {
	t.Helper()
	if Race {
		t.Skip("the race detector distorts this measurement")
	}
}

// hangTimeout limits every wait, so that a test that hangs fails. No test depends on its exact value.
const hangTimeout = 2 * time.Minute

// Eventually waits until the condition holds. It fails the test after two minutes. what describes the condition,
// such as "node 2 leaves the ISR".
func Eventually(t TB, what string, condition func() bool) {
	t.Helper()
	eventually(t, hangTimeout, what, condition)
}

func eventually(t TB, timeout time.Duration, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(timeout)
	for pause := time.Millisecond; !condition(); pause = min(2*pause, 100*time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out after " + timeout.String() + " waiting until " + what)
			return
		}
		time.Sleep(pause)
	}
}
