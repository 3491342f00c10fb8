package cli

import "testing"

// TestGCPercent checks that a large live heap lowers GOGC, unless collection takes too much CPU time.
func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		name          string
		live          uint64
		share         float64
		present, want int
	}{
		{"no measurement", 0, 0, maxGCPercent, maxGCPercent},
		{"small heap", 4 << 20, 0, maxGCPercent, maxGCPercent},
		{"large heap, idle", 32 << 20, 0.001, maxGCPercent, 50},
		{"huge heap, idle", 1 << 30, 0.0001, maxGCPercent, minGCPercent},
		{"large heap, busy", 64 << 20, 0.005, maxGCPercent, maxGCPercent},
		{"becomes busy", 64 << 20, 0.02, 50, maxGCPercent},
		{"nearly the same", 31 << 20, 0.001, 50, 50},
	} {
		if got := gcPercent(c.live, c.share, c.present); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}
