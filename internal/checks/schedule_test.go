package main

import (
	"strings"
	"testing"
	"time"

	"odradek/internal/checks/table"
)

func TestScheduler(t *testing.T) {
	s := &scheduler{cores: 2, jobs: 3}
	loads := map[byte]table.Load{'c': table.Computes, 'w': table.Waits, 'a': table.Alone, 'h': table.Heavy}
	for name := range strings.FieldsSeq("c1 c2 c3 w1 w2 alone w3 w4 h1 h2") {
		s.waiting = append(s.waiting, table.Check{Name: name, Load: loads[name[0]]})
	}
	for _, step := range []struct{ finish, starts string }{
		{"", "c1 c2 w1"}, {"w1", "w2"}, {"w2", ""}, {"c1", "c3"}, {"c2", ""}, {"c3", "alone"}, {"alone", "w3 w4"},
		{"w3", "h1"}, {"w4", "h2"},
	} {
		s.finish(step.finish)
		var started []string
		for c, ok := s.next(); ok; c, ok = s.next() {
			started = append(started, c.Name)
		}
		if got := strings.Join(started, " "); got != step.starts {
			t.Fatalf("after %q ended, %q started; want %q", step.finish, got, step.starts)
		}
	}
}

func TestDefaultRowsStartLongestFirst(t *testing.T) {
	rows, err := selectRows([]table.Check{{Name: "short", Tier: table.Default, Takes: time.Second},
		{Name: "long", Tier: table.Default, Takes: time.Minute}}, options{}, nil)
	if err != nil || len(rows) != 2 || rows[0].Name != "long" {
		t.Errorf("rows %v, error %v", rows, err)
	}
}
