package comparison

import (
	"strings"
	"testing"
	"time"
)

func TestInstability(t *testing.T) {
	flat := []float64{100, 100, 100, 100, 100, 100, 100, 100}
	for _, c := range []struct {
		name  string
		rates []float64
		jit   []time.Duration // of 100 ns of CPU time in each sample
		want  string
	}{
		{"no samples", nil, nil, "only 0 of the 8"},
		{"too few samples", flat[:7], nil, "only 7 of the 8"},
		{"constant", flat, nil, ""},
		{"noise without a trend", []float64{90, 110, 95, 105, 108, 92, 104, 98}, nil, ""},
		{"noise that moves the median", []float64{80, 125, 90, 100, 120, 85, 115, 130}, nil, ""},
		{"noisy rise", []float64{50, 70, 60, 80, 110, 90, 130, 120}, nil, "changing by +77 %"},
		{"one stall", []float64{100, 100, 100, 100, 100, 10, 100, 100}, nil, ""},
		{"slow rise", []float64{100, 102, 104, 106, 108, 110, 112, 114}, nil, "changing by +8 %"},
		{"fall", []float64{100, 100, 100, 100, 80, 80, 80, 80}, nil, "changing by -20 %"},
		{"plateau after a rise", append([]float64{10, 40, 70}, flat...), nil, ""},
		{"rise after a plateau", append(flat[:8:8], 150, 150, 150), nil, "changing by +50 %"},
		{"no throughput", make([]float64, 8), nil, "no records"},
		{"plateau while the JIT is busy", flat, []time.Duration{30, 30, 30, 30, 30, 30, 30, 30}, "took 30 %"},
		{"late JIT burst", flat, []time.Duration{0, 0, 0, 0, 0, 0, 0, 40}, "took 10 %"},
		{"JIT has finished", flat, []time.Duration{50, 40, 30, 20, 6, 4, 3, 3}, ""},
	} {
		samples := make([]Sample, len(c.rates))
		for i, rate := range c.rates {
			samples[i] = Sample{Rate: rate, CPU: 100}
		}
		for i, jit := range c.jit {
			samples[i].JIT = jit
		}
		if got := Instability(samples); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
