package measure

import "testing"

func TestBusyCPU(t *testing.T) {
	if got := busyBetween("cpu 10 0 10 10 10 0 0 0\n", "cpu 30 0 20 60 20 0 0 10\n"); got != 0.4 {
		t.Errorf("got %v, want 0.4", got)
	}
	if got := busyBetween("", ""); got != 0 {
		t.Errorf("got %v without /proc/stat, want 0", got)
	}
}
