package beside

import (
	"strings"
	"testing"
)

// What a group may read again, and what it must have read, depends on what it has committed.
func TestGroups(t *testing.T) {
	for name, c := range map[string]struct {
		lines string
		lacks string // of offsets 0 and 2 of partition 1
		wrong string
	}{
		"all":              {"read classic 1 0 a\nread classic 1 2 b\nread consumer 1 2 b\nread consumer 1 0 a", "", ""},
		"one is missing":   {"read classic 1 0 a\nread classic 1 2 b\nread consumer 1 2 b", "consumer", ""},
		"again, uncertain": {"read classic 1 0 a\nread classic 1 0 a\nread classic 1 2 b\nread consumer 1 0 a\nread consumer 1 2 b", "", ""},
		"again, committed": {"read classic 1 0 a\ncommitted classic 1 1\nread classic 1 0 a", "classic", "read again"},
		"aborted":          {"read transactions 1 0 aborted", "classic", "aborted"},
		"written twice":    {"read transactions 1 0 7\nread transactions 1 1 7", "classic", "twice"},
	} { // any order: each by itself
		g := newGroups()
		for line := range strings.SplitSeq(c.lines, "\n") {
			g.hear(line)
		}
		got := g.lacks([partitions][]int64{1: {0, 2}})
		if (got == "") != (c.lacks == "") || !strings.Contains(got, c.lacks) {
			t.Errorf("%s: it lacks %q, want %q", name, got, c.lacks)
		}
		if err := g.trouble(); (err == nil) != (c.wrong == "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("%s: %v, want %q", name, err, c.wrong)
		}
	}
}
