package runtime

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
)

func TestLongestStepCoversOneToTwoWindows(t *testing.T) {
	var s stepTimes
	for _, c := range []struct{ at, took, want time.Duration }{
		{0, 5, 5}, {59, 9, 9}, {61, 1, 9}, {120, 2, 9}, {122, 1, 2}, {123, 7, 7}, {500, 1, 1},
	} {
		s.observe(c.took, contract.Instant(c.at*time.Second))
		if got := s.longest(); got != c.want {
			t.Errorf("after %d s, the longest step is %d, expected %d", c.at, got, c.want)
		}
	}
}

func TestSlowStepNamesItsEvent(t *testing.T) {
	var log strings.Builder
	n := &Node{started: time.Now().Add(-slowStep), log: slog.New(slog.NewTextHandler(&log, nil))}
	n.endStep(&contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Key: api.Fetch, ClientID: "app"}}, 0)
	if !strings.Contains(log.String(), "request=Fetch client=app") || n.stepTimes.longest() < slowStep {
		t.Errorf("the longest step is %v, and the log has %q", n.stepTimes.longest(), log.String())
	}
}
