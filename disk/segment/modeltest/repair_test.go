package modeltest

import (
	"bytes"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// repair is the repair of one segment. The history serves as the leader.
type repair struct {
	log      *log
	from, to record.Offset
}

func (r *repair) of(l *log) bool { return r != nil && r.log == l }

// scrub verifies a closed segment, which must reveal any corrupt batch.
func (w *world) scrub(l *log) {
	segments := l.core.Segments()
	if len(segments) < 2 || !w.isReadable(l) || l.inFlight > 0 {
		return
	}
	i := w.rng.IntN(len(segments) - 1)
	s, reported := segments[i], false
	plan := contract.Scrub{Base: s.Base, File: s.File, Next: s.Base, Bytes: pick[int64](w.rng, 100, 1<<20)}
	for steps := 0; ; steps++ {
		result := w.upkeep(contract.Job{Kind: contract.JobScrub, Stream: l.id, Scrub: new(plan)}).Scrubbed
		if result.Lost.From < result.Lost.To {
			w.reportedLost(l, &result.Lost)
			reported = true
		}
		if plan.Pos, plan.Next = result.Pos, result.Next; result.Done || w.p.faulted {
			break
		}
		if steps > len(l.batches)+10 {
			w.Fatalf("%v: the scrub of segment %d does not end", l, s.Base)
		}
	}
	defer w.withoutFaults()()
	for _, b := range l.within(max(s.Base, l.start), l.segmentEnd(i)) {
		if reported || w.p.faulted || b.cleaned || l.isLost(b.BaseOffset, b.NextOffset()) {
			continue
		}
		got := w.locate(contract.LocatePartition{Stream: l.id, From: b.BaseOffset, Limit: l.end, MaxBytes: 1})
		if got.Lost != nil && got.Lost.From < l.segmentEnd(i) {
			w.Fatalf("%v: the scrub has missed %+v", l, got.Lost)
		}
	}
}

// repair repairs the first corrupt segment of any log, or copies that log again.
func (w *world) repair(*log) {
	for _, l := range w.logs {
		lost := l.found
		if len(l.lost) > 0 {
			lost = &l.lost[0]
		}
		if lost == nil || !w.isReadable(l) || w.p.repair != nil || w.p.compaction.of(l) || w.p.move.of(l) {
			continue
		}
		if l.lacksTxnState() || w.oneIn(4) {
			w.copyAgain(l, *lost)
		} else {
			w.beginRepair(l, max(lost.From, l.start))
		}
	}
}

// lacksTxnState reports whether the core would copy a log again, because a repair does not rebuild its transactions.
func (l *log) lacksTxnState() bool {
	return l.harm.txnIndex || slices.ContainsFunc(l.lost, func(r contract.OffsetRange) bool {
		return r.Undecided() || slices.ContainsFunc(l.within(r.From, r.To), (*batch).transactional)
	})
}

func (w *world) beginRepair(l *log, offset record.Offset) {
	i := slices.IndexFunc(l.core.Segments(), func(s stream.Segment) bool { return s.Base > offset }) - 1
	if i < 0 || l.inFlight > 0 {
		w.rollEmpty(l)
		return
	}
	r := &repair{l, l.core.Segments()[i].Base, l.segmentEnd(i)}
	next := r.from
	for _, b := range l.within(r.from, r.to) {
		if b.BaseOffset == next && !b.cleaned {
			next = b.NextOffset()
		}
	}
	if next != r.to { // No leader has these offsets in their original form.
		return
	}
	w.Logf("%v: repair segment %d", l, r.from)
	w.p.repair = r
	plan := contract.Mend{Base: r.from, Bytes: pick[int64](w.rng, 100, 1<<20), Index: w.roll.Index}
	var result *contract.Mended
	w.p.repeat(func() bool {
		result = w.upkeep(contract.Job{Kind: contract.JobMend, Stream: l.id, Mend: new(plan)}).Mended
		plan.Batches = nil
		for _, b := range l.within(result.Wants.From, result.Wants.To) {
			if plan.Batches = append(plan.Batches, b.Data...); w.oneIn(2) {
				break
			}
		}
		return result.Err == errcode.None && !result.Done
	}, func() {
		if result.Err != errcode.None && !w.p.faulted {
			w.Fatalf("%v: the repair fails: %s", l, result.Why)
		}
		if result.Done && !w.oneIn(8) {
			w.issue(l, contract.DiskOp{Kind: contract.DiskSwap, Base: r.from, Mended: true})
			return
		}
		w.upkeep(contract.Job{Kind: contract.JobMend, Stream: l.id, Mend: &contract.Mend{Drop: true}})
		w.p.repair = nil
	})
}

// repaired requires the repaired segment to be intact from now on.
func (w *world) repaired(l *log) {
	r := w.p.repair
	w.p.repair, l.found = nil, nil
	var left []contract.OffsetRange
	for _, lost := range l.lost {
		if lost.From >= r.from {
			lost.From = max(lost.From, r.to)
		}
		if lost.From < lost.To {
			left = append(left, lost)
		}
	}
	l.lost = left
	l.harm.repaired = l.harm.repaired || r.from <= l.harm.hit.From && l.harm.hit.To <= r.to
}

// copyAgain empties a corrupt log, and checks what can be salvaged from the files that this sets aside.
func (w *world) copyAgain(l *log, lost contract.OffsetRange) {
	if !w.mayTruncate(l) {
		return
	}
	w.settle()
	before := *l
	l.hasFilesAside = true
	w.issueTruncate(l, contract.DiskOp{All: true, Base: l.start, Aside: append(slices.Clone(l.lost), lost)}, 0)
	w.settle()
	for _, b := range before.within(before.start, before.end) {
		plan := &contract.Mend{Salvage: true, Base: b.BaseOffset, Bytes: 1}
		got := w.upkeep(contract.Job{Kind: contract.JobMend, Stream: l.id, Mend: plan}).Mended.Salvaged
		mayLack := before.harm.touches(0, b.NextOffset()) || w.p.faulted
		isKnown := !b.cleaned && !before.hasFilesAside
		if isKnown && !bytes.HasPrefix(got, b.Data) && (len(got) > 0 || !mayLack) {
			w.Fatalf("%v: the salvage of offset %d returns %x", l, b.BaseOffset, got)
		}
	}
}
