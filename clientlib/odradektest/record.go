package odradektest

import (
	"os"
	"sync"
	"testing"
)

// recorded maps a test to true if it has called Record, and to false if it called Start first.
var recorded sync.Map

// Record enables the flight recorder on the brokers that the test starts afterwards. If the test fails, the recordings
// are kept, and the log shows the command that replays them.
func Record(t testing.TB) {
	t.Helper()
	if wanted, known := recorded.Swap(t, true); known && !wanted.(bool) {
		t.Fatalf("odradektest: Record: the broker is already running: call Record before Start")
	}
	t.Cleanup(func() { recorded.Delete(t) })
}

// recordingOf returns a directory for a broker's recording, or "" if the test has not called Record.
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
