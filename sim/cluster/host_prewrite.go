package cluster

import (
	"slices"

	"odradek/core/contract"
)

// With parallel writes (design record 75), the simulator splits a write into two events. The first event takes
// operations from the queue and prewrites their batches. The second event, one disk delay later, executes the
// operations. Syncs, swaps, faults and power losses can happen in between.

// scheduleWrite schedules the next event of the write stage.
func (d *LogDir) scheduleWrite() {
	d.writing = true
	if n := d.n; n.W.Opt.ParallelWrites {
		n.W.After(0, Event{Kind: EvWrite, N: uint64(d.Dir.ID()), Who: n.ID, Life: n.Life})
	} else {
		d.later(EvWrite)
	}
}

// prewrite handles the first of the two events. The operations stay at the front of the queue, where the oracles expect
// them.
func (d *LogDir) prewrite() {
	n := d.n
	ops := d.choose()
	d.queue, d.taken = slices.Concat(ops, d.queue), len(ops)
	// Catch-up appends are written through Ahead instead.
	if !slices.ContainsFunc(ops, func(op contract.DiskOp) bool { return op.CatchesUp }) {
		d.Dir.GatherRuns(&d.appends, ops)
	}
	d.Dir.Reserve(d.appends.Runs)
	other := n.injected
	n.injected = ""
	for i := range slices.Backward(d.appends.Runs) {
		if d.appends.Runs[i].Write(); n.Cut {
			return
		}
	}
	d.early, n.injected = d.early+n.injected, other
	d.later(EvWrite)
}

// takeNextOps removes the operations of the next write from the queue, and confirms the batches that were prewritten
// for them.
func (d *LogDir) takeNextOps() ([]contract.DiskOp, []contract.Event) {
	if d.taken == 0 {
		return d.choose(), nil
	}
	ops := d.queue[:d.taken:d.taken]
	d.queue = slices.Clone(d.queue[d.taken:])
	return ops, d.confirmPrewrites()
}

func (d *LogDir) confirmPrewrites() []contract.Event {
	events := d.Dir.Confirm(d.appends.Runs, nil)
	d.appends.Reset()
	d.taken = 0
	return events
}
