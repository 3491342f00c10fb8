package sim

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/sim/mark"
)

// cleaner is a compaction that a process has under way, piece by piece with other events between them.
type cleaner struct {
	job contract.JobID
	dir *logDir
	c   *segment.Cleaning
}

// compact begins a compaction of a stream as it is now.
func (n *node) compact(job *contract.Job) {
	d := n.p.where[job.Stream]
	v, ok := n.view(job.Stream)
	failed := contract.Compacted{Err: errcode.OffsetNotAvailable, File: record.NoOffset, Why: "the log is not there any more"}
	if ok {
		c, err := d.dir.Clean(&v, job.Compact, n.codec())
		if n.cut {
			return
		}
		if err == nil {
			n.p.cleaner = &cleaner{job.ID, d, c}
			n.later(evClean, 0)
			return
		}
		failed.Why = err.Error()
	}
	ev := contract.Event{Kind: contract.EvCompacted, Stream: job.Stream, Job: job.ID, Compacted: &failed}
	n.tell(laneOf(&ev), ev)
}

// cleanPiece carries the compaction on.
func (n *node) cleanPiece() {
	x := n.p.cleaner
	_, tell := x.c.Step()
	if n.cut {
		return
	}
	if tell {
		events := x.dir.dir.Keep(x.job, x.c, nil)
		x.dir.checkPassedOver()
		for i := range events {
			n.tell(laneOf(&events[i]), events[i])
		}
		if last := events[len(events)-1].Compacted; last.Done || last.Err != errcode.None {
			n.p.cleaner = nil
			return
		}
	}
	n.later(evClean, 0)
}

// armSwap has the next compacted file take its place, if one is to, step by step with other events between them.
func (d *logDir) armSwap() {
	if d.swap != nil {
		return
	}
	if d.swap = d.dir.BeginSwap(); d.swap != nil {
		d.n.aimAtSwap()
		d.later(evSwap)
	}
}

// swapStep makes the next step of a swap.
func (d *logDir) swapStep() {
	s := d.swap
	more := s.Step()
	if d.n.cut {
		return
	}
	if more {
		d.later(evSwap)
		return
	}
	events := d.dir.EndSwap(s, nil)
	d.checkPassedOver()
	d.takeChanges()
	for i := range events {
		d.n.swapped(&events[i], 1)
		d.n.hearLate(&events[i])
		d.n.tell(laneOf(&events[i]), events[i])
	}
	d.swap, d.blocked = nil, false
	d.armSwap()
	d.arm()
}

// swapUnheard is the longest that a core may not have heard of a swap.
const swapUnheard = 200 * Millisecond

// hearLate has the core hear of a swap only after a while, now and then, and who keeps the log read it meanwhile: the answer must be what the replaced file holds at the place that the core names.
func (n *node) hearLate(ev *contract.Event) {
	if ev.Kind != contract.EvSwapped || n.rng.IntN(2) == 0 {
		return
	}
	key := laneOf(ev)
	n.p.told[key] = max(n.p.told[key], n.w.now+Time(n.rng.N(uint64(swapUnheard))))
	n.w.clientHooks.OnCompacted()
}

// aimAtSwap has the power fail at one of the operations by which a compacted file takes its place, now and then, in seeds where it fails at operations. They are few, and each must leave a log that is whole.
func (n *node) aimAtSwap() {
	w := n.w
	if w.phase != phaseSafety || w.opt.Faults[powerLossAt] == 0 {
		return
	}
	if draw := n.rng.IntN(100); draw < 16 {
		n.cutAt = n.disk.Ops() + 1 + draw
	}
}

// swapped notes that a compacted file has taken its place, of which the core hears by and by.
func (n *node) swapped(ev *contract.Event, by int) {
	if ev.Kind != contract.EvSwapped {
		return
	}
	if n.p.swapping == nil {
		n.p.swapping = map[stream.ID]int{}
	}
	n.p.swapping[ev.Stream] += by
	n.w.reach(mark.Swapped)
	n.w.swaps++
}
