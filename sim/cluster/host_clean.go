package cluster

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/sim/mark"
	"odradek/sim/oracle/cleancheck"
	"odradek/sim/scenario"
)

// cleaner is a compaction that a process has under way, piece by piece with other events between them.
type cleaner struct {
	job contract.JobID
	dir *LogDir
	c   *segment.Cleaning

	check *cleancheck.Pass
}

// compact begins a compaction of a stream as it is now.
func (n *Node) compact(job *contract.Job) {
	d := n.P.Where[job.Stream]
	v, ok := n.view(job.Stream)
	failed := contract.Compacted{Err: errcode.OffsetNotAvailable, File: record.NoOffset,
		Why: "the log that was selected for compaction no longer exists on this broker"}
	if ok {
		c, err := d.Dir.Clean(&v, job.Compact, n.codec())
		if n.Cut {
			return
		}
		if err == nil {
			n.P.Cleaner = &cleaner{job: job.ID, dir: d, c: c}
			if t, ok := n.P.Core.lookAtLog(job.Stream); ok && !n.W.Cfg.BlackBox {
				folder := fmt.Sprintf("%s%s-%d", d.root, t.Topic, job.Stream.Partition)
				n.P.Cleaner.check = cleancheck.Begin(findings{n.W}, n.Disk, folder, job.Compact, n.codec())
			}
			n.later(EvClean, 0)
			return
		}
		failed.Why = err.Error()
	}
	ev := contract.Event{Kind: contract.EvCompacted, Stream: job.Stream, Job: job.ID, Compacted: &failed}
	n.Tell(laneOf(&ev), ev)
}

// cleanPiece carries the compaction on.
func (n *Node) cleanPiece() {
	x := n.P.Cleaner
	_, tell := x.c.Step()
	if n.Cut {
		return
	}
	if tell {
		events := x.dir.Dir.Keep(x.job, x.c, nil)
		x.dir.checkPassedOver()
		if !readsMayDiffer(n.W) {
			x.check.Report(events[len(events)-1].Compacted)
		}
		for i := range events {
			n.Tell(laneOf(&events[i]), events[i])
		}
		if last := events[len(events)-1].Compacted; last.Done || last.Err != errcode.None {
			n.P.Cleaner = nil
			return
		}
	}
	n.later(EvClean, 0)
}

// readsMayDiffer reports whether a fault may have given the cleaner other bytes than its oracle has copied.
func readsMayDiffer(w *World) bool {
	return w.Counts[scenario.BitRot]+w.Counts[scenario.MisdirectedWrite]+w.Counts[scenario.MisdirectedRead]+
		w.Counts[scenario.StaleRead]+w.Counts[scenario.StateRot] > 0
}

// armSwap has the next compacted file take its place, if one is to, step by step with other events between them.
func (d *LogDir) armSwap() {
	if d.Swap != nil {
		return
	}
	if d.Swap = d.Dir.BeginSwap(); d.Swap != nil {
		d.n.aimAtSwap()
		d.later(EvSwap)
	}
}

// swapStep makes the next step of a swap.
func (d *LogDir) swapStep() {
	s := d.Swap
	more := s.Step()
	if d.n.Cut {
		return
	}
	if more {
		d.later(EvSwap)
		return
	}
	events := d.Dir.EndSwap(s, nil)
	d.checkPassedOver()
	d.takeChanges()
	for i := range events {
		d.n.swapped(&events[i], 1)
		d.n.hearLate(&events[i])
		d.n.Tell(laneOf(&events[i]), events[i])
	}
	d.Swap, d.blocked = nil, false
	d.armSwap()
	d.arm()
}

// swapUnheard is the longest that a core may not have heard of a swap.
const swapUnheard = 200 * Millisecond

// hearLate has the core hear of a swap only after a while, now and then, and who keeps the log read it meanwhile: the answer must be what the replaced file holds at the place that the core names.
func (n *Node) hearLate(ev *contract.Event) {
	if ev.Kind != contract.EvSwapped || n.RNG.IntN(2) == 0 {
		return
	}
	key := laneOf(ev)
	n.P.told[key] = max(n.P.told[key], n.W.Now+Time(n.RNG.N(uint64(swapUnheard))))
	n.W.ClientHooks.OnCompacted()
}

// aimAtSwap has the power fail at one of the operations by which a compacted file takes its place, now and then, in seeds where it fails at operations. They are few, and each must leave a log that is whole.
func (n *Node) aimAtSwap() {
	w := n.W
	if w.Phase != PhaseSafety || w.Opt.Faults[scenario.PowerLossAt] == 0 {
		return
	}
	if draw := n.RNG.IntN(100); draw < 16 {
		n.CutAt = n.Disk.Ops() + 1 + draw
	}
}

// swapped notes that a compacted file has taken its place, of which the core hears by and by.
func (n *Node) swapped(ev *contract.Event, by int) {
	if ev.Kind != contract.EvSwapped {
		return
	}
	if n.P.swapping == nil {
		n.P.swapping = map[stream.ID]int{}
	}
	n.P.swapping[ev.Stream] += by
	n.W.Reach(mark.Swapped)
	n.W.Swaps++
}

// keepBehindSwaps makes the events of a log that is created again follow the Swapped events of the deleted one. The
// production store reports a swap before it executes a deletion.
func (p *process) keepBehindSwaps(op *contract.DiskOp) {
	if op.Kind != contract.DiskDelete || !op.All || p.swapping[op.Stream] == 0 {
		return
	}
	for _, kind := range []contract.EventKind{contract.EvWritten, contract.EvDurable} {
		lane := Lane{Kind: kind, stream: op.Stream}
		p.told[lane] = max(p.told[lane], p.told[Lane{Kind: contract.EvTruncated, stream: op.Stream}])
	}
}
