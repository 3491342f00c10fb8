package shrink

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

func TestStoryHasTheDecisionsOfTheNodes(t *testing.T) {
	need.Slow(t)
	missing := map[string]bool{"is elected quorum leader in epoch [2-9]": true, `votes for n\d in quorum epoch`: true,
		`follows n\d in quorum epoch`: true, `the leader of t\d-\d changes from n\d to n\d`: true,
		`the ISR of t\d-\d changes from \[n\d n\d`: true, `truncates t\d-\d to offset \d`: true}
	for seed := uint64(0); len(missing) > 0; seed++ {
		if seed == 40 {
			t.Fatalf("no story has %v", missing)
		}
		s := &Search{Config: sim.Config{Options: scenario.Draw(seed,
			scenario.Profile{Name: scenario.Duel, Rate: scenario.Usual})},
			run: func(cfg sim.Config) sim.Result {
				cfg.Edit = nil
				return sim.Run(cfg)
			}}
		for _, l := range s.Tell().Lines {
			for pattern := range missing {
				if l.Sort == Change && regexp.MustCompile(pattern).MatchString(l.Text) {
					delete(missing, pattern)
				}
			}
		}
	}
}

func TestLongStoryKeepsAnEarlyCause(t *testing.T) {
	s := &Story{Part: "t0-1"}
	s.addChanges([]cluster.Change{{Text: "the election"}, {Partition: "t0-1", Text: "the truncation"},
		{Partition: "t1-0", Text: "another topic"}, {Partition: "__consumer_offsets-0", Text: "a coordinator"}})
	s.hear([]byte("5 n1 operator: the files are replaced\n"))
	for range 2 * linesMost {
		s.hear([]byte("9 n0 starts\n"))
	}
	var out bytes.Buffer
	s.Print(&out, "")
	for text, want := range map[string]bool{"the election": true, "the truncation": true, "are replaced": true,
		"another topic": false, "a coordinator": false} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q should be shown: %t\n%s", text, want, out.String())
		}
	}
}
