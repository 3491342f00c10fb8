package cluster

import (
	"slices"

	"odradek/core/contract"
)

// On the parallel path (design record 75), a write has two events. The first takes operations from the queue and
// prewrites their batches. The second, one disk delay later, executes the operations. Syncs, swaps, faults and power
// losses can happen in between.

// armWrite schedules the next event of the write stage.
func (d *LogDir) armWrite() {
	d.writing = true
	if n := d.n; n.W.Opt.ParallelWrites {
		n.W.After(0, Event{Kind: EvWrite, N: uint64(d.Dir.ID()), Who: n.ID, Life: n.Life})
	} else {
		d.later(EvWrite)
	}
}

// prewrite is the first event. The operations stay at the front of the queue, where the oracles expect them.
func (d *LogDir) prewrite() {
	n := d.n
	ops := d.choose()
	d.queue, d.taken = slices.Concat(ops, d.queue), len(ops)
	if !slices.ContainsFunc(ops, func(op contract.DiskOp) bool { return op.CatchesUp }) { // those use Ahead
		d.appends.Gather(ops)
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

// next removes the operations that a write executes from the queue, and confirms what was prewritten for them.
func (d *LogDir) next() ([]contract.DiskOp, []contract.Event) {
	if d.taken == 0 {
		return d.choose(), nil
	}
	ops := d.queue[:d.taken:d.taken]
	d.queue = slices.Clone(d.queue[d.taken:])
	return ops, d.confirm()
}

func (d *LogDir) confirm() []contract.Event {
	events := d.Dir.Confirm(d.appends.Runs, nil)
	d.appends.Reset()
	d.taken = 0
	return events
}
