package runtime

import "testing"

func TestWorkersFor(t *testing.T) {
	for _, c := range []struct{ asked, procs, want int }{
		{0, 1, 0}, {0, 3, 0}, {0, 4, 2}, {0, 16, 8}, {0, 128, 16}, {Inline, 16, 0}, {1, 16, 1}, {8, 2, 8},
	} {
		if got := workersFor(c.asked, c.procs); got != c.want {
			t.Errorf("Workers=%d with GOMAXPROCS=%d: %d workers, want %d", c.asked, c.procs, got, c.want)
		}
	}
}
