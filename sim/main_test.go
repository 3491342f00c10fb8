package sim

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain lets the heap grow. Simulation runs are small and short, and garbage collection would take a seventh of the
// time.
func TestMain(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	os.Exit(m.Run())
}
