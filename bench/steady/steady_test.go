package steady

import (
	"testing"
	"time"
)

func TestPercentile(t *testing.T) {
	p := &Produces{}
	if got := p.Percentile(.5); got != 0 {
		t.Errorf("median of no samples = %v, want 0", got)
	}
	for i := range 100 {
		p.All = append(p.All, Answered{Took: time.Duration(100 - i)})
	}
	percentiles := map[float64]time.Duration{.5: 51, .99: 100, 1: 100}
	for part, want := range percentiles { // any order: the cases are independent
		if got := p.Percentile(part); got != want {
			t.Errorf("Percentile(%v) = %d, want %d", part, got, want)
		}
	}
}
