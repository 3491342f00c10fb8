package comparison

import (
	"fmt"
	"math"
	"time"

	"odradek/bench/measure"
)

// Sample holds the measurements from one time window of a warm-up.
type Sample struct {
	Rate float64       `json:"records_rate"` // throughput of the reference workload, which is the same in every window
	CPU  time.Duration `json:"cpu_ns"`       // CPU time of the brokers during the whole window
	JIT  time.Duration `json:"jit_ns"`       // the part of CPU that JIT compilers used
}

// These constants define when a broker counts as stable.
const (
	// StableWindows is the number of samples in each of the two groups that the rule compares.
	StableWindows = 4
	// StableRateChange is the largest relative difference between the median rates of the groups.
	StableRateChange = 0.05
	// StableJITShare is the largest share of the brokers' CPU time for JIT compilation in the later group.
	StableJITShare = 0.05
)

// Instability returns why a broker is not stable after these samples, or "" if it is stable.
func Instability(samples []Sample) string {
	if len(samples) < 2*StableWindows {
		return fmt.Sprintf("only %d of the %d required rate samples were taken", len(samples), 2*StableWindows)
	}
	recent := samples[len(samples)-2*StableWindows:]
	earlier, later := medianRate(recent[:StableWindows]), medianRate(recent[StableWindows:])
	if earlier <= 0 {
		return "the broker acknowledged no records"
	}
	if change := later/earlier - 1; math.Abs(change) > StableRateChange {
		return fmt.Sprintf("the rate was still changing by %+.0f %%", 100*change)
	}
	var cpu, jit time.Duration
	for _, s := range recent[StableWindows:] {
		cpu, jit = cpu+s.CPU, jit+s.JIT
	}
	if jit.Seconds() > StableJITShare*cpu.Seconds() {
		return fmt.Sprintf("JIT compilation still took %.0f %% of the CPU time", 100*jit.Seconds()/cpu.Seconds())
	}
	return ""
}

func medianRate(samples []Sample) float64 {
	var rates []float64
	for _, s := range samples {
		rates = append(rates, s.Rate)
	}
	return measure.Bootstrap(rates).Median
}
