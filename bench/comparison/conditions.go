package comparison

import (
	"context"
	"fmt"
	"time"

	"odradek/bench/measure"
)

// This file keeps the memory management of a virtual machine out of the measurements.

// hasFixedRate reports whether a cell produces on a schedule, and therefore measures latency.
func (c *Cell) hasFixedRate() bool { return c.Rate > 0 || c.Load != nil && c.Load.Open() }

// provideMemory prepares touched memory for a run of the load generator. Call begin just before the load, and free
// after it. A load with a fixed rate measures latency, so no memory is freed while it runs.
func (a *Arena) provideMemory(ctx context.Context, c *Cell, e Entrant) (begin func(), free func() error, err error) {
	if c.hasFixedRate() {
		reserve, err := a.scatter(c, c.Load.Rate*float64(c.Load.Record*c.Nodes))
		return func() { a.awaitPageReporting(ctx, c) }, reserve.Free, err
	}
	needs := a.need(c, e)
	reserve, err := measure.Hold(needs.bytes)
	end := reserve.Free
	return func() { end = reserve.Lend(needs.long) }, func() error { return end() }, err
}

// scatter provides the memory for a run that writes the given bytes per second, and a quarter more for sockets.
func (a *Arena) scatter(c *Cell, bytesPerSecond float64) (*measure.Reserve, error) {
	return measure.Scatter(int64(1.25 * bytesPerSecond * (a.Plan.Warmup + a.length(c)).Seconds()))
}

func (a *Arena) awaitPageReporting(ctx context.Context, c *Cell) {
	start := time.Now()
	if !measure.AwaitPageReporting(ctx) {
		fmt.Fprintf(a.Says, "%s: the kernel was still reporting free pages after %v, which can stall the disk; stop "+
			"other programs\n", c.Name, time.Since(start).Round(time.Second))
	}
}
