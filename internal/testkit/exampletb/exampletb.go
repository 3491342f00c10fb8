// Package exampletb lets an Example function, which has no *testing.T, call test helpers.
package exampletb

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

// TB implements the methods of testing.TB that this module's helpers use. It prints errors to
// standard output, where they fail the example's output check. Other methods panic.
type TB struct {
	testing.TB
	cleanups []func()
	failed   bool
}

// New returns a TB. Defer a call of its Close method.
func New() *TB { return new(TB) }

// Close runs the cleanup functions, the newest first.
func (t *TB) Close() {
	for _, cleanup := range slices.Backward(t.cleanups) {
		cleanup()
	}
}

func (t *TB) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }
func (t *TB) Helper()          {}
func (t *TB) Name() string     { return "Example" }
func (t *TB) Failed() bool     { return t.failed }
func (t *TB) Skipped() bool    { return false }
func (t *TB) Log(args ...any)  { fmt.Println(args...) }

func (t *TB) Error(args ...any) {
	t.failed = true
	t.Log(args...)
}

func (t *TB) Fatal(args ...any) {
	t.failed = true
	panic(fmt.Sprint(args...))
}

func (t *TB) Fatalf(format string, args ...any) { t.Fatal(fmt.Sprintf(format, args...)) }

// Skipf fails, because an example cannot be skipped.
func (t *TB) Skipf(format string, args ...any) { t.Fatalf(format, args...) }

// TempDir returns a directory that Close removes.
func (t *TB) TempDir() string {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
