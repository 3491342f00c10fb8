package comparison

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/bench/measure"
)

// Sample holds the measurements from one time window of a warm-up.
type Sample struct {
	Rate float64       `json:"records_rate"` // throughput of the reference workload, which is the same in every window
	CPU  time.Duration `json:"cpu_ns"`       // CPU time of the brokers during the whole window
	JIT  time.Duration `json:"jit_ns"`       // the part of CPU that JIT compilers used
	Took time.Duration `json:"took_ns,omitempty"`
}

// These constants define when a broker counts as stable.
const (
	// StableWindows is the number of samples in each of the two groups that the rule compares.
	StableWindows = 4
	// StableRateChange is the largest relative difference between the median rates of groups that do not overlap.
	StableRateChange = 0.05
	// StableJITShare is the largest share of the brokers' CPU time for JIT compilation in the later group. Brokers
	// that use less than one CPU count as using one, because a compiler that is mostly idle has no backlog.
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
	if change := later/earlier - 1; math.Abs(change) > StableRateChange && separated(recent) {
		return fmt.Sprintf("the rate was still changing by %+.0f %%", 100*change)
	}
	var cpu, jit time.Duration
	for _, s := range recent[StableWindows:] {
		cpu, jit = cpu+max(s.CPU, s.Took), jit+s.JIT
	}
	if jit.Seconds() > StableJITShare*cpu.Seconds() {
		return fmt.Sprintf("JIT compilation still took %.0f %% of the CPU time", 100*jit.Seconds()/cpu.Seconds())
	}
	return ""
}

// separated reports whether the rates of the two groups do not overlap. That is the Mann-Whitney test: independent
// noise of any size separates two groups of four with a probability of 2/70, and then costs only another window.
func separated(recent []Sample) bool {
	rises, falls := false, false
	for _, earlier := range recent[:StableWindows] {
		for _, later := range recent[StableWindows:] {
			rises, falls = rises || later.Rate > earlier.Rate, falls || later.Rate < earlier.Rate
		}
	}
	return rises != falls
}

// RunID identifies a run. If a comparison repeats a run, the last record counts.
type RunID struct {
	Cell, Entrant string
	Round         int
}

// ID returns the identity of the run.
func (r Record) ID() RunID { return RunID{r.Cell, r.Entrant, r.Round} }

// UnstableRuns reports for each run whether the preceding warm-up of its brokers ended before they were stable.
func UnstableRuns(cells []*Cell, records []Record) map[RunID]bool {
	clusters, runs := map[team]bool{}, map[RunID]bool{}
	for _, r := range records {
		if w := r.Warmup; w != nil {
			clusters[team{w.Side, w.Nodes, w.Cloud}] = !w.Stable
		}
		i := slices.IndexFunc(cells, func(c *Cell) bool { return c.Name == r.Cell })
		if i < 0 || cells[i].Alone || r.Failed() {
			continue
		}
		side, _, _ := strings.Cut(r.Entrant, " ")
		runs[r.ID()] = clusters[cells[i].team(Entrant{Side: Side(side)})]
	}
	return runs
}

func medianRate(samples []Sample) float64 {
	var rates []float64
	for _, s := range samples {
		rates = append(rates, s.Rate)
	}
	return measure.Bootstrap(rates).Median
}
