package comparison

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"odradek/bench/measure"
)

// This file keeps the memory management of a virtual machine out of the measurements.

// mostValues is about the most bytes that a run of the load generator writes.
const mostValues = 1 << 30

// hasFixedRate reports whether a cell produces on a schedule, and therefore measures latency.
func (c *Cell) hasFixedRate() bool { return c.Rate > 0 || c.Load != nil && c.Load.Open() }

// provideMemory prepares touched memory once, which the page cache then reuses in every run.
func (a *Arena) provideMemory() (err error) {
	if a.memory != nil {
		return nil
	}
	size := int64(3 * mostValues)
	if slices.ContainsFunc(a.Cells, func(c *Cell) bool {
		return c.Nodes > 1 && c.Load != nil || c.Spread > 0 || c.Length >= sustainedLength
	}) {
		size *= 3
	}
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return err
	}
	a.memory, err = measure.Scatter(min(size, int64(info.Totalram)*int64(info.Unit)*2/5))
	return err
}

// awaitPageReporting waits before the first of a series of runs with a fixed rate. Such runs stay within the prepared
// memory, but earlier ones may have freed other memory.
func (a *Arena) awaitPageReporting(ctx context.Context, c *Cell) {
	if !c.hasFixedRate() || a.reported || a.warming {
		return
	}
	a.reported = true
	start := time.Now()
	if !measure.AwaitPageReporting(ctx) {
		fmt.Fprintf(a.Says, "%s: the kernel was still reporting free pages after %v, which can stall the disk; stop "+
			"other programs\n", c.Name, time.Since(start).Round(time.Second))
	}
}
