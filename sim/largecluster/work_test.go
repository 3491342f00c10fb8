package largecluster

import (
	"runtime/debug"
	"runtime/metrics"
	"testing"

	"odradek/internal/testkit/need"
)

// allocationCounter measures the work of a step in allocated objects, which do not depend on the machine's load.
type allocationCounter struct {
	sample [1]metrics.Sample
	start  int64
}

func (c *allocationCounter) read() int64 {
	c.sample[0].Name = "/gc/heap/allocs:objects"
	metrics.Read(c.sample[:])
	return int64(c.sample[0].Value.Uint64())
}

func (c *allocationCounter) Start()      { c.start = c.read() }
func (c *allocationCounter) Stop() int64 { return c.read() - c.start }

func TestWorkPerStep(t *testing.T) {
	need.Slow(t)
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would add earlier allocations to a step
	run := func(partitions int) (results []Result) {
		plan := Plan{Brokers: 3, Partitions: partitions, TopicPartitions: 100, Restarts: 1}
		if err := Run(plan, new(allocationCounter), func(r Result) { results = append(results, r) }); err != nil {
			t.Fatal(err)
		}
		return results
	}
	small, large := run(1000), run(10_000)
	for i, r := range large {
		const fixed, perPartition = 3000, 20 // the runtime counts allocations in groups of several hundred
		total, base := r.Brokers.TotalNanos+r.Controllers.TotalNanos,
			small[i].Brokers.TotalNanos+small[i].Controllers.TotalNanos
		if total > 15*base+fixed {
			t.Errorf("%s: ten times the partitions take %d allocations instead of %d", r.Scenario, total, base)
		}
		changed := min(r.Records, 10_000)
		if r.Scenario == "controller recovery" { // the node reads all metadata
			changed = 10_000
		}
		for _, role := range []StepTimes{r.Brokers, r.Controllers} {
			if role.LongestNanos > fixed+perPartition*changed {
				t.Errorf("%s: a step for %s takes %d allocations, but only %d partitions change", r.Scenario,
					role.LongestEvent, role.LongestNanos, changed)
			}
		}
	}
}
