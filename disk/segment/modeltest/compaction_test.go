package modeltest

import (
	"bytes"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

// compaction is a run of the cleaner, until all its files are swapped in or dropped.
type compaction struct {
	log       *log
	plan      *contract.Compaction
	covered   []*batch
	result    *contract.Compacted // nil while the job runs
	swaps     int                 // that have not completed, including drops
	discarded bool
}

func (c *compaction) of(l *log) bool { return c != nil && c.log == l }

func (w *world) compact(l *log) {
	p := w.p
	if !l.compacted || !w.isReadable(l) || p.compaction != nil || p.move.of(l) || p.repair.of(l) || len(l.lost) > 0 ||
		l.harm.blursProducers() || l.inFlight > 0 {
		return
	}
	plan := &contract.Compaction{From: max(l.checkpoints.cleaned, l.start), Now: w.now, Index: w.roll.Index,
		RetentionMs: pick[int64](w.rng, 0, 0, 30, 1000), Seeds: [2]uint64{w.rng.Uint64(), w.rng.Uint64()},
		MapBytes: pick[int64](w.rng, 200, 4000), Segment: pick(w.rng, w.roll.Bytes, 3*w.roll.Bytes),
		Keeps: w.oneIn(4), KeepFrom: w.between(l.start, l.end)}
	decided := l.decided()
	for _, s := range l.core.Segments() {
		if s.Base <= decided && (plan.To <= plan.From || !w.oneIn(4)) {
			plan.To = s.Base
		}
	}
	if plan.To <= plan.From {
		return
	}
	for _, e := range l.state.Entries() {
		plan.Producers = append(plan.Producers, e.Last())
	}
	w.Logf("%v: compact %+v", l, plan)
	w.generated.jobs[contract.JobCompact] = true
	d := p.dirs[l.dir]
	v, _ := d.View(l.id)
	cleaning, err := d.Clean(&v, plan, xorCodec{})
	if err != nil {
		w.must(w.justifyError(l, errcode.CorruptMessage, 0, plan.To, true))
		return
	}
	c := &compaction{log: l, plan: plan, covered: l.within(0, plan.To)}
	p.compaction = c
	l.allowRemovals(c)
	w.saveFiles(l)
	p.repeat(func() bool {
		for range 8 {
			if _, notify := cleaning.Step(); notify {
				events := d.Keep(1, cleaning, nil)
				w.deliver(events)
				w.cleaned(c, events[len(events)-1].Compacted)
				break
			}
			cleaning.Flush()
		}
		return c.result == nil
	}, w.endCompaction)
}

// decided returns the offset below which all records are durable, as are the markers of their transactions.
func (l *log) decided() record.Offset {
	end := firstOpen(l.state.Entries(), l.durable)
	for _, b := range l.within(0, end) {
		if marker, _ := l.outcome(b); marker != nil && marker.BaseOffset >= l.durable {
			return b.BaseOffset
		}
	}
	return end
}

// mayTruncateCompacted reports whether a truncation leaves the outcome of every compacted transaction intact.
func (l *log) mayTruncateCompacted(end record.Offset) bool {
	return !slices.ContainsFunc(l.within(0, l.cleanedTo), func(b *batch) bool {
		marker, _ := l.outcome(b)
		return b.transactional() && end < l.cleanedTo || marker != nil && marker.BaseOffset >= end
	})
}

// allowRemovals marks what Kafka's rules allow a compaction to remove.
func (l *log) allowRemovals(c *compaction) {
	plan := c.plan
	l.cleanedTo = max(l.cleanedTo, plan.To)
	for i, b := range c.covered {
		_, aborted := l.outcome(b)
		expired := b.horizon != 0 && b.horizon <= plan.Now && !plan.Protects(b.LastOffset())
		empty := true
		for k := range b.entries {
			e := &b.entries[k]
			if b.Control() {
				e.mayGo = e.mayGo || expired && !l.hasRequiredData(c.covered[:i], b)
			} else {
				isTombstone := e.key != nil && e.value == nil
				e.mayGo = e.mayGo || aborted || isTombstone && expired || l.isReplaced(e, plan.From, plan.To)
			}
			empty = empty && e.mayGo
		}
		isLast := false
		for _, p := range plan.Producers {
			isLast = isLast || p.ID == b.ProducerID && p.Offset == b.LastOffset()
		}
		b.cleaned, b.headerMayGo = true, b.headerMayGo || empty && !isLast
		if horizon := plan.Now + record.UnixMillis(plan.RetentionMs); b.horizon == 0 || horizon < b.horizon {
			b.horizon = horizon
		}
	}
}

// hasRequiredData reports whether a marker ends a transaction with records that must stay.
func (l *log) hasRequiredData(earlier []*batch, marker *batch) bool {
	return slices.ContainsFunc(earlier, func(b *batch) bool {
		ends, _ := l.outcome(b)
		return ends == marker && b.BaseOffset >= l.maxStart &&
			slices.ContainsFunc(b.entries, func(e entry) bool { return !e.mayGo })
	})
}

// isReplaced reports whether a later committed record within a range of offsets has the key of e.
func (l *log) isReplaced(e *entry, from, to record.Offset) bool {
	for _, b := range l.within(max(from, e.offset+1), to) {
		if _, aborted := l.outcome(b); aborted || b.Control() || e.key == nil {
			continue
		}
		for _, later := range b.entries {
			if later.offset > e.offset && later.offset >= from && later.offset < to && bytes.Equal(later.key, e.key) {
				return true
			}
		}
	}
	return false
}

func (w *world) cleaned(c *compaction, result *contract.Compacted) {
	if result.Done || result.Err != errcode.None {
		c.result = result
	}
	if result.Err != errcode.None && !c.discarded {
		w.must(w.justifyError(c.log, result.Err, 0, c.plan.To, true))
		if c.discarded = true; result.Lost != nil {
			w.reportedLost(c.log, result.Lost)
		}
	}
	if c.discarded {
		c.swaps++
		w.issue(c.log, contract.DiskOp{Kind: contract.DiskSwap, All: true, Sync: true})
	} else if result.File != record.NoOffset {
		c.swaps++
		w.issue(c.log, contract.DiskOp{Kind: contract.DiskSwap, Base: result.File})
	}
}

func (w *world) discardCompaction(l *log) {
	if w.p.compaction.of(l) {
		w.p.compaction.discarded = true
	}
}

func (w *world) swapped(l *log, s *contract.Swapped) {
	if s.Last != record.NoOffset {
		l.core.Swap(s.Segment, s.Last)
		l.changed = true
		w.issue(l, contract.DiskOp{Kind: contract.DiskForget, Base: s.Segment.Base, To: s.Last})
	}
	if w.p.repair.of(l) {
		w.repaired(l)
		return
	}
	w.p.compaction.swaps--
	w.endCompaction()
}

// endCompaction requires the effect of a compaction once it has completed.
func (w *world) endCompaction() {
	c := w.p.compaction
	if c == nil || c.result == nil || c.swaps > 0 {
		return
	}
	if w.p.compaction = nil; c.discarded {
		return
	}
	l, end := c.log, c.result.End
	if end <= c.plan.From || end > c.plan.To {
		w.Fatalf("%v: a compaction from %d to %d ends at %d", l, c.plan.From, c.plan.To, end)
	}
	l.checkpoints.cleaned, l.changed = end, true
	for _, b := range l.within(l.start, end) {
		_, aborted := l.outcome(b)
		for k := range b.entries {
			// This also keeps a value from outliving its tombstone.
			e := &b.entries[k]
			e.mustGo = e.mustGo || !b.Control() && (aborted || l.isReplaced(e, c.plan.From, end))
		}
	}
}
