package e2e

import (
	"fmt"
	"testing"
	"time"
)

// TestMemberBeginsBelowACommit: of another's commit, only kafka-go's last record is excused.
func TestMemberBeginsBelowACommit(t *testing.T) {
	for _, c := range []struct {
		committer string
		begins    int64
		wrong     int
	}{{"kafka-go", 56, 0}, {"kafka-go", 55, 0}, {"kafka-go", 54, 1}, {"java", 56, 0}, {"java", 55, 1}} {
		g := newMembership(t, nil, "shared", "readers")
		next := &member{client: "kafka-go", last: map[int32]int64{}, heard: map[int32]time.Time{}}
		g.take(&member{client: c.committer}, "committed 0 56")
		g.take(next, fmt.Sprint("read 0 ", c.begins))
		g.take(next, "committed 0 57")
		if len(g.wrong) != c.wrong {
			t.Errorf("%s commits 56, and the next begins at %d: the judge says %q", c.committer, c.begins, g.wrong)
		}
	}
}
