package inject

import "testing"

// LeaveFree makes each shortage of disk space leave that many bytes, until the test ends.
func LeaveFree(t *testing.T, bytes int64) {
	usual := freeSpaces
	freeSpaces = []int64{bytes}
	t.Cleanup(func() { freeSpaces = usual })
}
