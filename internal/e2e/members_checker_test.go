package e2e

import (
	"fmt"
	"testing"
	"time"
)

// TestMemberBeginsBelowACommit checks that the checker reports a member that starts reading below another member's
// committed offset. The only exception is the last record that kafka-go committed.
func TestMemberBeginsBelowACommit(t *testing.T) {
	for _, c := range []struct {
		committer string
		begins    int64
		wrong     int
	}{{"kafka-go", 56, 0}, {"kafka-go", 55, 0}, {"kafka-go", 54, 1}, {"java", 56, 0}, {"java", 55, 1}} {
		g := newGroupChecker(t, nil, "shared", "readers")
		next := &member{client: "kafka-go", last: map[int32]int64{}, lastAt: map[int32]time.Time{}}
		g.handleLine(&member{client: c.committer}, "committed 0 56")
		g.handleLine(next, fmt.Sprint("read 0 ", c.begins))
		g.handleLine(next, "committed 0 57")
		if len(g.problems) != c.wrong {
			t.Errorf("%s commits 56, and the next begins at %d: the judge says %q", c.committer, c.begins, g.problems)
		}
	}
}
