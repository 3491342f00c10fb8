//go:build cgo

package histories

import (
	"strings"
	"testing"
)

// TestGroupChecker runs the checker on a correct history, and on one history for each kind of violation.
func TestGroupChecker(t *testing.T) {
	for _, c := range []struct {
		want string // empty for a correct history
		do   func(first, second *memberState)
	}{
		{"", func(_, second *memberState) {
			second.onAssigned(0)
			for at := range int64(4) {
				second.onRecord(0, 2+at) // Offset 2 was read before, but not committed.
			}
		}},
		{"begins partition 0 at offset 1, and 2 was committed", func(_, second *memberState) {
			second.onAssigned(0)
			second.beforeCommit(map[int32]int64{0: 1})
			for at := range int64(5) {
				second.onRecord(0, 1+at)
			}
		}},
		{"at offset 3, which nobody committed", func(_, second *memberState) {
			second.onAssigned(0)
			for at := range int64(3) {
				second.onRecord(0, 3+at)
			}
		}},
		{"no member has read offset 3 of partition 0", func(_, second *memberState) {
			second.beforeCommit(map[int32]int64{0: 4})
			second.onAssigned(0)
			second.onRecord(0, 4)
			second.onRecord(0, 5)
		}},
		{"reads offset 5 of partition 0 after offset 3", func(first, _ *memberState) {
			first.onRecord(0, 3)
			first.onRecord(0, 5)
		}},
	} {
		g := NewGroupChecker("g")
		first, second := g.newMember("first"), g.newMember("second")
		first.onAssigned(0)
		for at := range int64(3) {
			first.onRecord(0, at)
		}
		first.beforeCommit(map[int32]int64{0: 2})
		first.onCommitted(map[int32]int64{0: 2})
		c.do(first, second)
		err := g.check(map[int32]int64{0: 6})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %q, got %v", c.want, err)
		}
	}
}
