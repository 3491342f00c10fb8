package odradektest

import (
	"os"
	"sync"
	"testing"
)

// recorded are the tests that have called Record (true), or Start without it (false).
var recorded sync.Map

// Record has the brokers that the test starts from now on record themselves. If it fails their
// recordings are kept, and its log has the command that replays them.
func Record(t testing.TB) {
	t.Helper()
	if wanted, known := recorded.Swap(t, true); known && !wanted.(bool) {
		t.Fatalf("odradektest: Record: the broker is already running: call Record before Start")
	}
	t.Cleanup(func() { recorded.Delete(t) })
}

// recordingOf returns a folder for a broker's recording; empty: the test wants none.
func recordingOf(t testing.TB) (string, error) {
	wanted, _ := recorded.LoadOrStore(t, false)
	t.Cleanup(func() { recorded.Delete(t) })
	if !wanted.(bool) {
		return "", nil
	}
	dir, err := os.MkdirTemp("", "odradektest-")
	t.Cleanup(func() {
		if !t.Failed() {
			_ = os.RemoveAll(dir)
		}
	})
	return dir, err
}
