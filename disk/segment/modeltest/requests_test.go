package modeltest

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// The actions in this file issue disk operations under the same preconditions as the core.

func (w *world) create(*log) {
	l := &log{id: stream.ID{Topic: w.newUUID()}, topic: pick(w.rng, "a", "b", "c"), syncs: w.rng.IntN(4) < w.syncShare,
		dir: stream.DirID(w.rng.IntN(w.dirs)), compacted: w.oneIn(2), usesTxns: w.rng.IntN(4) < w.txnShare}
	for i, other := range w.logs {
		switch {
		case other.topic != l.topic:
		case other.phase < deleting, w.p.move.of(other), other.phase == deleting && other.dir != l.dir:
			return
		case other.phase == deleted && other.returns && w.oneIn(2): // a replica is assigned to this broker again
			l.id, l.voidsEntries, w.logs[i] = other.id, true, &log{phase: deleted}
		}
	}
	w.storeCheckpoints(nil) // The entries of an earlier log with this name must not apply to the new one.
	l.core = stream.NewLog(l.id, l.dir, 0, 0, 0, nil, nil)
	w.logs = append(w.logs, l)
	w.issue(l, contract.DiskOp{Kind: contract.DiskCreate, Topic: l.topic, Made: int32(w.serial)})
}

func (w *world) deleteLog(l *log) {
	if w.p.move.of(l) || w.p.compaction.of(l) || w.p.repair.of(l) {
		return
	}
	l.phase, l.returns = deleting, w.oneIn(2)
	w.issue(l, contract.DiskOp{Kind: contract.DiskDelete, All: true, Returns: l.returns, Stray: w.oneIn(4)})
	if w.oneIn(2) {
		w.create(nil)
	}
}

func (w *world) sync(l *log) {
	if l.cut == nil {
		l.syncedTo = l.end
		w.issue(l, contract.DiskOp{Kind: contract.DiskSync})
	}
}

func (w *world) newEpoch(l *log) {
	if l.cut == nil {
		l.epoch++
		l.generation++
		w.sync(l)
	}
}

func (l *log) logState() *contract.LogState {
	return &contract.LogState{Producers: l.state.Entries(), Epochs: l.core.Epochs.Entries()}
}

func (w *world) issueRoll(l *log, base record.Offset, catchesUp bool) {
	op := contract.DiskOp{Kind: contract.DiskRoll, Base: base, Index: l.core.Indexing(), CatchesUp: catchesUp}
	if len(l.core.Segments()) > 1 {
		op.State = l.logState()
	}
	w.issue(l, op)
}

func (w *world) rollEmpty(l *log) {
	if segments := l.core.Segments(); l.cut == nil && len(segments) > 0 && segments[len(segments)-1].Base < l.end {
		l.core.Rest(w.now, w.roll.Index)
		w.issueRoll(l, l.end, false)
	}
}

func (w *world) checkpoint(l *log) {
	if l.cut == nil && !w.p.move.swaps(l) {
		l.syncedTo = l.end
		w.issue(l, contract.DiskOp{Kind: contract.DiskCheckpoint, State: l.logState(), Close: w.p.closing})
	}
}

// mayTruncate reports whether the core would truncate the log now, and makes it discard a compaction if so.
func (w *world) mayTruncate(l *log) bool {
	if l.cut != nil || l.phase != open || w.p.move.swaps(l) || w.p.repair.of(l) {
		return false
	}
	w.discardCompaction(l)
	return true
}

func (w *world) truncate(l *log) {
	if len(l.lost) > 0 || l.maxStart > l.end || len(l.core.Segments()) == 0 {
		return
	}
	to := w.between(max(l.maxStart, l.end-pick[record.Offset](w.rng, 3, 10, 100)), l.end)
	end := to
	if holding := l.within(to, to+1); len(holding) > 0 {
		end = holding[0].BaseOffset
	}
	if end < l.maxStart || !l.mayTruncateCompacted(end) || !w.mayTruncate(l) {
		return
	}
	op := contract.DiskOp{To: to}
	if w.oneIn(4) {
		op.CopyFrom, op.CopyBytes = w.between(to, l.end), pick[int64](w.rng, 100, 1<<20)
	}
	w.issueTruncate(l, op, end)
}

// truncateAll empties a log. With a state, it restarts at its end, as a follower of a tiered partition does.
func (w *world) truncateAll(l *log) {
	if !w.mayTruncate(l) {
		return
	}
	op := contract.DiskOp{All: true, Base: w.between(0, l.end+5)}
	if w.oneIn(3) && !l.harm.blursProducers() {
		op.Base, op.State = l.end, l.logState()
	}
	if w.oneIn(4) {
		op.Rescue = []contract.OffsetRange{{From: l.start, To: w.between(l.start, l.end)}}
	}
	w.issueTruncate(l, op, 0)
}

// issueTruncate lowers the checkpoints to the offset that will remain, and then truncates the log.
func (w *world) issueTruncate(l *log, op contract.DiskOp, remains record.Offset) {
	c, safe := &l.checkpoints, remains
	if remains < l.cleanedTo { // The log may end earlier than asked.
		safe = 0
	}
	c.point, c.watermark, c.cleaned = min(c.point, safe), min(c.watermark, safe), min(c.cleaned, safe)
	if op.All && op.Base < l.maxStart {
		c.start, l.minStart, l.storedStart = 0, 0, 0
		if len(l.core.Segments()) == 0 { // Only that checkpoint records where such a log ends.
			l.durable, l.inFile = 0, 0
		}
	}
	l.floor = min(l.floor, safe)
	op.Kind = contract.DiskTruncate
	l.cut, l.earlier = &op, nil
	w.storeCheckpoints(nil)
	l.durable, l.inFile, l.syncedTo = min(l.durable, safe), min(l.inFile, safe), 0
	l.harm.inLastSegment = true
	l.generation++
	w.issue(l, op)
}

func (w *world) truncated(l *log, o *contract.Opened) {
	op := l.cut
	l.cut, l.changed = nil, true
	if len(o.Lost) > 0 { // Nothing was cut.
		w.reportedLost(l, &o.Lost[0])
		w.sync(l)
		return
	}
	if op.All {
		l.history = history{origin: op.Base, end: op.Base}
		if op.State != nil {
			l.inherited = op.State.Producers
		} else {
			l.mayForget = 0
		}
		l.start, l.maxStart, l.minStart, l.cleanedTo = op.Base, op.Base, op.Base, 0
		l.harm, l.lost, l.found = harm{}, nil, nil
	} else {
		for _, b := range l.within(o.LogEnd, op.To) {
			if b.NextOffset() <= op.To && !b.headerMayGo {
				w.Fatalf("%v: a truncation to %d has removed offset %d", l, op.To, b.BaseOffset)
			}
		}
		l.history = l.below(min(o.LogEnd, op.To))
		l.harm.truncate(l.end)
	}
	if o.LogEnd != l.end || o.LogStart > l.start {
		w.Fatalf("%v: the truncation has left [%d,%d)", l, o.LogStart, o.LogEnd)
	}
	l.former, l.durable, l.epoch = nil, l.end, l.epoch+1
	w.must(l.compareOpened(o))
	l.reopen(o)
}

// reopen gives the core the state that the disk has reported.
func (l *log) reopen(o *contract.Opened) {
	l.core = stream.NewLog(l.id, l.dir, o.LogStart, o.LogEnd, o.Durable, o.Segments, o.Epochs)
	l.state.Restore(o.Producers, 0)
	l.written, l.inFile, l.deferred = l.end, l.end, nil
	l.start = min(l.start, l.end)
}

// deleteSegments deletes as retention does: only the files record the new log start.
func (w *world) deleteSegments(l *log) {
	if segments := l.core.Segments(); len(segments) > 0 {
		w.deleteBelow(l, pick(w.rng, segments...).Base)
	}
}

func (w *world) deleteRecords(l *log) {
	if l.cut != nil || w.p.move.swaps(l) || w.p.repair.of(l) || l.written <= l.start {
		return
	}
	start := w.between(l.start+1, pick(w.rng, l.written, (l.start+l.written+1)/2))
	l.checkpoints.start, l.maxStart = start, max(l.maxStart, start)
	if w.storeCheckpoints(nil); !w.p.failed {
		l.minStart, l.storedStart = start, start
		w.deleteBelow(l, start)
	}
}

func (w *world) deleteBelow(l *log, start record.Offset) {
	if l.cut != nil || start <= l.start || start > l.written || w.p.repair.of(l) {
		return
	}
	w.discardCompaction(l)
	l.start, l.maxStart = start, max(l.maxStart, start)
	l.acceptBadSnapshot()
	l.lost = slices.DeleteFunc(l.lost, func(r contract.OffsetRange) bool { return r.To <= start })
	if l.core.DeleteBelow(start) {
		w.issue(l, contract.DiskOp{Kind: contract.DiskDelete, To: start, Kept: w.oneIn(2)})
	}
}

func (w *world) purge(l *log) {
	w.issue(l, contract.DiskOp{Kind: contract.DiskPurge, To: w.between(0, l.start)})
}

// completed handles an operation that the disk has executed.
func (w *world) completed(op *contract.DiskOp) {
	l := w.logOf(op.Stream)
	l.inFlight--
	switch op.Kind {
	case contract.DiskCreate:
		l.phase = max(l.phase, open)
	case contract.DiskMove:
		w.handOver(l, op)
	case contract.DiskRoll:
		w.fetchAll(l, max(l.start, op.Base-1))
	case contract.DiskPurge, contract.DiskForget:
		w.query(l)
	case contract.DiskDelete:
		if l.changed = true; op.All {
			l.phase = deleted
			w.release(l)
		} else if base := op.To; l.cleanedTo == 0 && l.cut == nil && l.hasSegmentAt(base) {
			l.minStart = max(l.minStart, base)
		}
	}
}

func (l *log) hasSegmentAt(base record.Offset) bool {
	return slices.ContainsFunc(l.core.Segments(), func(s stream.Segment) bool { return s.Base == base })
}

// deliver handles the disk's events.
func (w *world) deliver(events []contract.Event) {
	for i := range events {
		ev := &events[i]
		w.Logf("  %v", printedEvent{ev})
		l := w.logOf(ev.Stream)
		switch {
		case ev.Kind == contract.EvIOFailed && !w.p.faulted:
			w.Fatalf("a log directory has failed without a fault: %s", ev.Reason)
		case ev.Kind == contract.EvIOFailed && w.p.mustSurvive:
			w.Fatalf("a log directory has failed, although only its journal lacks space: %s", ev.Reason)
		case ev.Kind == contract.EvIOFailed:
			w.p.failed = true
		case l == nil || l.phase >= deleting:
		case ev.Kind == contract.EvSwapped:
			w.swapped(l, ev.Swapped)
		case ev.Generation != l.generation:
		case ev.Kind == contract.EvTruncated:
			w.truncated(l, ev.Opened)
		case ev.Kind == contract.EvWritten, ev.Kind == contract.EvDurable, ev.Kind == contract.EvCheckpointed:
			w.advanced(l, ev)
		}
	}
}

func (w *world) advanced(l *log, ev *contract.Event) {
	if ev.UpTo > l.end {
		w.Fatalf("%v: the disk reports offset %d", l, ev.UpTo)
	}
	from := l.written
	l.written = max(l.written, ev.UpTo)
	for _, b := range l.within(from, l.written) {
		if !slices.Contains(l.deferred, b.BaseOffset) {
			l.inFile = b.NextOffset()
		}
	}
	switch ev.Kind {
	case contract.EvDurable:
		l.durable, l.former = max(l.durable, ev.UpTo), nil
	case contract.EvCheckpointed:
		l.checkpoints.point = max(l.checkpoints.point, l.intactEnd(ev.UpTo))
	}
	if !l.changed {
		w.fetchAll(l, max(from, l.start))
	}
}

func (w *world) logOf(id stream.ID) *log {
	for _, l := range w.logs {
		if l.id == id && id != (stream.ID{}) {
			return l
		}
	}
	return nil
}
