package jobs

import (
	"cmp"
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/segment"
)

// candidate is an object that the manifest does not reference, but that may fill one of its gaps.
type candidate struct {
	entry    object.Entry
	sequence int64
	epochs   []stream.EpochStart
}

// fillGaps adds unreferenced objects to the manifest to replace damaged offsets. If candidates overlap, it prefers the
// latest upload.
func (a *auditor) fillGaps() error {
	candidates, err := a.candidates()
	if err != nil {
		return err
	}
	slices.SortStableFunc(candidates, func(x, y candidate) int {
		return cmp.Or(cmp.Compare(y.sequence, x.sequence), cmp.Compare(y.entry.Epoch, x.entry.Epoch))
	})
	var epochs []stream.EpochStart
	for _, c := range candidates {
		if taken, err := a.fillWith(&c.entry); err != nil {
			return err
		} else if taken {
			epochs = append(epochs, c.epochs...)
		}
	}
	if a.manifestLost && a.epochs.Latest() == record.NoEpoch {
		slices.SortStableFunc(epochs, func(x, y stream.EpochStart) int { return cmp.Compare(x.Start, y.Start) })
		if local := a.job.Epochs; len(local) > 0 {
			epochs = slices.DeleteFunc(epochs, func(x stream.EpochStart) bool { return x.Start >= local[0].Start })
		}
		a.epochs = stream.NewEpochs(append(epochs, a.job.Epochs...))
	}
	return nil
}

func overlap(a, b object.Range) bool { return max(a.From, b.From) < min(a.To, b.To) }

func covers(a, b object.Range) bool { return a.From <= b.From && b.To <= a.To }

// fillWith adds an object to the manifest in place of the damaged objects that it overlaps. A tiered log is never
// compacted, so in such a log the object may also replace intact objects that it covers completely.
func (a *auditor) fillWith(c *object.Entry) (bool, error) {
	r := c.Range()
	first := sort.Search(len(a.all), func(i int) bool { return a.all[i].End > r.From })
	last := sort.Search(len(a.all), func(i int) bool { return a.all[i].Base >= r.To })
	displaced, intact := a.all[first:last], record.Offset(0)
	for i := range displaced {
		if e := &displaced[i]; !a.bad[e.Base] {
			if !a.pointer.Tiered || !covers(r, e.Range()) {
				return false, nil
			}
			intact += max(e.End-max(e.Base, a.pointer.LogStart), 0)
		}
	}
	if intact >= r.To-max(r.From, a.pointer.LogStart) {
		return false, nil
	}
	if ours, err := a.belongsToHistory(c); !ours {
		return false, err
	}
	// The candidate may be the same object that was found to be corrupt.
	if len(displaced) > 0 || a.pointer.Damaged > 0 {
		if err := a.bucket.Check(a.ctx, a.partition, c, true); err != nil {
			return false, ignoreUnreadable(err)
		}
	}
	for i := range displaced {
		a.drop(&displaced[i], covers(r, displaced[i].Range()))
	}
	a.all = slices.Replace(a.all, first, last, *c)
	a.orphans = slices.DeleteFunc(a.orphans, func(n object.Name) bool { return n == c.Name() })
	return true, nil
}

// belongsToHistory reports whether an object belongs to the current history of the log. The object must match the local
// log. If a review has kept it as a possible part of another history, the local log must also cover all of its offsets.
func (a *auditor) belongsToHistory(c *object.Entry) (bool, error) {
	p, r := &a.job.Pointer, c.Range()
	r.From = max(r.From, p.LogStart)
	shared := object.Range{}
	if local := a.job.Ranges; len(local) > 0 {
		shared = object.Range{From: max(r.From, local[0].From), To: min(r.To, local[len(local)-1].To)}
	}
	if c.Epoch < p.Fence && c.End > p.FenceFrom && shared != r {
		return false, nil
	}
	return a.sameInLog(c, shared)
}

// drop handles the removal of an entry from the manifest. It schedules the object for deletion only if another object
// replaces all of it.
func (a *auditor) drop(e *object.Entry, replaced bool) {
	if delete(a.bad, e.Base); replaced {
		a.supersede(e.Name(), e.Source)
	}
}

func (a *auditor) candidates() (candidates []candidate, err error) {
	damaged, p := a.damagedRanges(), &a.pointer
	for _, name := range a.orphans {
		base := max(record.Offset(name.Number), p.LogStart)
		if name.Kind != object.KindSegment ||
			!slices.ContainsFunc(damaged, func(g object.Range) bool { return g.From <= base && base < g.To }) {
			continue
		}
		o, err := object.Probe[object.Footer](a.ctx, a.bucket, a.partition.Key(name))
		if isUnreadable(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		f := o.Footer
		c := candidate{f.Entry(name, o.Envelope.Header.Tail(), o.Size), f.Sequence, f.Epochs}
		if f.Stream.Topic != a.job.Stream.Topic {
			c.entry.Restored, c.sequence = true, 0
		}
		if r := c.entry.Range(); c.entry.Name() == name && f.Stream.Partition == a.job.Stream.Partition &&
			f.End > p.LogStart && f.End <= p.End && sameEpochs(f.Epochs, a.old.Epochs, r) &&
			sameEpochs(f.Epochs, a.job.Epochs, object.Range{From: r.From, To: min(r.To, a.job.Pointer.End)}) {
			candidates = append(candidates, c)
		}
	}
	return candidates, nil
}

// repair uploads replacements from the local log for damaged objects and for gaps.
func (a *auditor) repair() error {
	var local []object.Range
	for _, r := range a.job.Ranges {
		local = append(local, object.Range{From: r.From, To: r.To})
	}
	if a.dryRun() {
		return nil
	}
	// If the local log covers only part of a damaged object, treat the object as a gap.
	a.all = slices.DeleteFunc(a.all, func(e object.Entry) bool {
		r := object.Range{From: max(e.Base, a.pointer.LogStart), To: e.End}
		partly := a.bad[e.Base] && len(local) == 1 && overlap(local[0], r) && !covers(local[0], r)
		if partly {
			a.drop(&e, false)
		}
		return partly
	})
	var repaired record.Offset
	for _, gap := range a.gaps() {
		for _, r := range local {
			if r = (object.Range{From: max(r.From, gap.From), To: min(r.To, gap.To)}); r.From >= r.To {
				continue
			}
			entries, err := a.putBySegment(r)
			if err != nil {
				return err
			}
			for _, e := range entries {
				a.insert(e)
			}
			repaired = r.To
		}
	}
	local = clampRanges(local, &a.pointer)
	for i, e := range slices.Backward(a.all) {
		r := object.Range{From: max(e.Base, a.pointer.LogStart), To: e.End}
		if r.From >= r.To || !slices.ContainsFunc(local, func(l object.Range) bool { return covers(l, r) }) {
			continue
		}
		reupload, err := a.bad[e.Base], error(nil)
		if !reupload && !a.pointer.Tiered && e.End < repaired {
			reupload, err = a.compactedSince(&e, r)
		}
		if reupload && err == nil {
			a.all[i], err = a.putSegment(r)
			a.drop(&e, true)
			repaired = max(repaired, r.To)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bridgeAccepted covers the gaps whose loss the operator has accepted with empty objects. These offsets then look like
// those that compaction has removed. An object that was uploaded before the corruption keeps its records.
func (a *auditor) bridgeAccepted() error {
	for _, lost := range a.job.Accepted {
		for _, gap := range clampRanges(a.gaps(), &tier.Pointer{LogStart: lost.From, End: lost.To}) {
			entry, err := a.putGap(gap, a.job.Now)
			if err != nil {
				return err
			}
			a.insert(entry)
		}
	}
	return nil
}

// putBySegment uploads one object for each local segment in a range.
func (t *task) putBySegment(r object.Range) (entries []object.Entry, err error) {
	var parts []segment.Part
	err = t.withView(t.job.Stream, r, func(v *segment.View) (err error) {
		parts, err = v.Parts(r.From, r.To)
		return err
	})
	for i := 0; err == nil && i < len(parts); i++ {
		var entry object.Entry
		entry, err = t.putSegment(object.Range{From: parts[i].From, To: parts[i].To})
		entries = append(entries, entry)
	}
	return entries, err
}

// compactedSince reports whether the local log has changed since an object was uploaded. If a later object is replaced,
// such an object must be replaced too, because the new version of the later object may lack the tombstone for one of
// its values.
func (a *auditor) compactedSince(e *object.Entry, r object.Range) (changed bool, err error) {
	if e.Epoch == a.job.Epoch && e.Random == a.random(0) { // this job has uploaded it
		return false, nil
	}
	err = a.withView(a.job.Stream, r, func(v *segment.View) error {
		pieces, err := a.pieces(v, a.job.Stream, r)
		changed = max(totalBytes(pieces), 1) != e.Bytes
		return err
	})
	return changed, err
}
