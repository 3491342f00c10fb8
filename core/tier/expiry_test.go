package tier

import (
	"testing"

	"pgregory.net/rapid"
)

// TestHorizon stores restore points and advances the clock at random. A point must be kept for the retention period
// after its successor is stored, and must expire soon after that.
func TestHorizon(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		retention := rapid.SampledFrom([]int64{10, 640, 6400}).Draw(t, "retention")
		const longestTick = 20
		b, storedAt := Backup{Oldest: 1}, map[int64]int64{}
		for range rapid.IntRange(1, 1500).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "point") {
				b.Number++
				b.Complete, storedAt[b.Number] = Stored{Number: b.Number}, b.Clock
			}
			tick := Tick{From: b.Clock, ElapsedMs: rapid.Int64Range(1, longestTick).Draw(t, "ms"),
				RetentionMs: retention}
			if !b.Advance(tick) || b.Advance(tick) {
				t.Fatalf("the tick %+v does not count exactly once", tick)
			}
			horizon := max(b.Horizon(retention), b.Oldest)
			if horizon > 1 && b.Clock-storedAt[horizon] < retention {
				t.Fatalf("point %d expires %d ms after its successor", horizon-1, b.Clock-storedAt[horizon])
			}
			late := retention + retention/marksPerRetention + 2*longestTick
			if at, ok := storedAt[horizon+1]; ok && b.Clock-at > late || len(b.Marks) > marksPerRetention+2 {
				t.Fatalf("point %d is overdue: %+v", horizon, b)
			}
			if rapid.Bool().Draw(t, "expired") {
				b.Oldest = horizon
			}
		}
	})
}

func TestMarksStayBoundedAfterTheRetentionIsRaised(t *testing.T) {
	b := Backup{Oldest: 1}
	for retention := int64(1 << 10); retention < 1<<20; retention += retention / 32 {
		b.Number++
		b.Complete.Number = b.Number
		b.Advance(Tick{From: b.Clock, ElapsedMs: retention/marksPerRetention + 1, RetentionMs: retention})
		if len(b.Marks) > maxMarks || b.Horizon(retention) != 0 {
			t.Fatalf("%d marks, and the horizon %d", len(b.Marks), b.Horizon(retention))
		}
	}
}
