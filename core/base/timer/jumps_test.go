package timer

import (
	"testing"

	"pgregory.net/rapid"
)

const periodMs, dayMs = 1000, 86_400_000

func TestGainCoversOnePeriod(t *testing.T) {
	var j Jumps
	for _, c := range []struct{ monoMs, skewMs, want int64 }{
		{0, 0, 0}, {10, minJumpMs - 1, 0}, {20, 0, 0},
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
