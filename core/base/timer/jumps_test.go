package timer

import (
	"testing"

	"pgregory.net/rapid"
)

const periodMs, dayMs = 1000, 86_400_000

func TestGainCoversOnePeriod(t *testing.T) {
	var j Jumps
	for _, c := range []struct{ monoMs, skewMs, want int64 }{
		{0, 0, 0}, {10, MinJumpMs - 1, 0}, {20, 0, 0},
		{30, dayMs, dayMs}, {1029, dayMs, dayMs}, {1030, dayMs, 0},
		{2000, -dayMs, 0}, {2500, 0, dayMs}, {3499, 0, dayMs}, {3500, 0, 0},
	} {
		j.Observe(c.monoMs, c.monoMs+c.skewMs)
		if got := j.Gain(c.monoMs, periodMs); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestNothingExpiresEarlyAfterAnyJumps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var j Jumps
		var mono int64
		stamps := map[int64]int64{} // wall time by monotonic time
		for _, days := range rapid.SliceOfN(rapid.Int64Range(-3, 3), 1, 5*maxJumps).Draw(t, "skews") {
			mono += rapid.Int64Range(1, periodMs/10).Draw(t, "step")
			wall := mono + days*dayMs
			j.Observe(mono, wall)
			stamps[mono] = wall
			for at, stamp := range stamps {
				if mono-at < periodMs && wall-j.Gain(mono, periodMs)-stamp >= periodMs {
					t.Fatalf("the timestamp from %d expires at %d", at, mono)
				}
			}
		}
	})
}

// node is a process that can restart. Its monotonic clock then starts at zero.
type node struct {
	Jumps
	monoMs, wallMs int64
}

func (n *node) run(ms int64) {
	n.monoMs, n.wallMs = n.monoMs+ms, n.wallMs+ms
	n.Observe(n.monoMs, n.wallMs)
}

func (n *node) restart(downtimeMs int64) {
	saved := n.Save(n.monoMs)
	*n = node{wallMs: n.wallMs + downtimeMs}
	n.Resume(saved, 0, n.wallMs)
	n.run(0)
}

func (n *node) expiryTime(periodMs int64) int64 { return n.wallMs - n.Gain(n.monoMs, periodMs) }

// However often a node restarts or sleeps, a timestamp expires no earlier than its period or the wait allows, and no
// later than two waits afterwards.
func TestJumpsDelayExpiryForALimitedTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		period := rapid.SampledFrom([]int64{1000, JumpWaitMs / 2, 7 * dayMs}).Draw(t, "period")
		step := rapid.SampledFrom([]int64{JumpWaitMs / 100, JumpWaitMs / 3}).Draw(t, "step")
		n := &node{wallMs: 20_000 * dayMs}
		n.run(0)
		stamp := n.wallMs
		for ran := int64(0); ran <= 2*JumpWaitMs+step; ran += step {
			if gap := rapid.Int64Range(8, 400).Draw(t, "days") * dayMs; rapid.Bool().Draw(t, "restarts") {
				n.restart(gap)
			} else {
				n.wallMs += gap
				n.run(0)
			}
			expired := n.expiryTime(period)-stamp >= period
			if expired && ran < min(period, JumpWaitMs) || !expired && ran >= 2*JumpWaitMs {
				t.Fatalf("after running for %d ms, expired is %t", ran, expired)
			}
			n.run(step)
		}
	})
}

func TestShortDowntimeCountsTowardTheWait(t *testing.T) {
	n := &node{wallMs: 20_000 * dayMs}
	n.run(0)
	n.restart(400 * dayMs)
	for waited := int64(0); waited < JumpWaitMs; waited += minDowntimeMs - 1 {
		if gain := n.Gain(n.monoMs, 7*dayMs); gain != 400*dayMs {
			t.Fatalf("after %d ms, the gain is %d", waited, gain)
		}
		n.restart(minDowntimeMs - 1)
	}
	if gain := n.Gain(n.monoMs, 7*dayMs); gain != 0 {
		t.Errorf("after the wait, the gain is %d", gain)
	}
}

func TestBackwardJumpIsRecentForTheWait(t *testing.T) {
	var j Jumps
	j.Observe(0, 10*MinJumpMs)
	before := j.IsRecent(0)
	j.Observe(1, 0)
	if before || !j.IsRecent(JumpWaitMs) || j.IsRecent(JumpWaitMs+1) {
		t.Errorf("the jump is not recent for exactly %d ms: %+v", JumpWaitMs, j)
	}
}
