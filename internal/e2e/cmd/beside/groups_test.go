package beside

import (
	"strings"
	"testing"
)

// TestGroups checks that the checker reports missing records, duplicates, and records that are redelivered after their
// offset was committed.
func TestGroups(t *testing.T) {
	for name, c := range map[string]struct {
		lines   string
		missing string // the group that lacks offset 0 or 2 of partition 1
		wantErr string
	}{
		"all":              {"read classic 1 0 a\nread classic 1 2 b\nread consumer 1 2 b\nread consumer 1 0 a", "", ""},
		"one is missing":   {"read classic 1 0 a\nread classic 1 2 b\nread consumer 1 2 b", "consumer", ""},
		"again, uncertain": {"read classic 1 0 a\nread classic 1 0 a\nread classic 1 2 b\nread consumer 1 0 a\nread consumer 1 2 b", "", ""},
		"again, committed": {"read classic 1 0 a\ncommitted classic 1 1\nread classic 1 0 a", "classic", "redelivered"},
		"aborted":          {"read transactions 1 0 aborted", "classic", "aborted"},
		"written twice":    {"read transactions 1 0 7\nread transactions 1 1 7", "classic", "duplicate"},
	} { // any order: independent
		g := newGroupChecker()
		for line := range strings.SplitSeq(c.lines, "\n") {
			g.handleLine(line)
		}
		got := g.describeMissing([partitions][]int64{1: {0, 2}})
		if (got == "") != (c.missing == "") || !strings.Contains(got, c.missing) {
			t.Errorf("%s: missing %q, want %q", name, got, c.missing)
		}
		if err := g.failure(); (err == nil) != (c.wantErr == "") ||
			err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: %v, want %q", name, err, c.wantErr)
		}
	}
}
