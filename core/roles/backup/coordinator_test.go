package backup

import (
	"testing"

	"odradek/core/tier"
	"odradek/internal/testkit/parts"
)

func TestNextRestorePointIsScheduled(t *testing.T) {
	const interval = 600_000
	for _, c := range []struct {
		name   string
		state  coordinator
		wantMs int64
	}{
		{"the last point is complete", coordinator{lastBegunPoint: 4}, interval},
		{"the controller has not committed the last request", coordinator{lastBegunPoint: 5}, cutTimeoutMs},
		{"the last point failed", coordinator{lastBegunPoint: 4, failures: 1, retryAt: 700}, 700},
		{"an operator waits", coordinator{lastBegunPoint: 4, minRequestedPoint: 5, retryAt: 9}, 9},
	} {
		h := New(parts.New(t).Env, nil, nil, nil)
		for _, ok := h.Timers.Pop(1 << 62); ok; _, ok = h.Timers.Pop(1 << 62) {
		}
		h.Config.Tier.BackupIntervalMs, h.coordinator = interval, c.state
		b := &tier.Backup{Number: 4}
		b.Newest.Number = 4
		h.beginIfDue(b)
		if at, _ := h.Timers.Next(); at/1_000_000 != c.wantMs {
			t.Errorf("%s: the next point begins after %d ms, want %d", c.name, at/1_000_000, c.wantMs)
		}
	}
}
