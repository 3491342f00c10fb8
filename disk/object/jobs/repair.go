package jobs

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
)

// candidate is an object that the manifest does not name, but that may belong in one of its gaps.
type candidate struct {
	entry    object.Entry
	sequence int64
	epochs   []stream.EpochStart
}

// fillGaps enters unnamed objects in the gaps that they fit. Where they overlap, the latest upload wins.
func (a *auditor) fillGaps() error {
	candidates, err := a.candidates()
	if err != nil {
		return err
	}
	slices.SortStableFunc(candidates, func(x, y candidate) int {
		return cmp.Or(cmp.Compare(y.sequence, x.sequence), cmp.Compare(y.entry.Epoch, x.entry.Epoch))
	})
	var epochs []stream.EpochStart
	taken := map[object.Name]bool{}
	for _, c := range candidates {
		if !slices.ContainsFunc(a.all, func(e object.Entry) bool {
			return e.Base < c.entry.End && c.entry.Base < e.End
		}) {
			a.insert(c.entry)
			epochs, taken[c.entry.Name()] = append(epochs, c.epochs...), true
		}
	}
	if a.orphans = slices.DeleteFunc(a.orphans, func(n object.Name) bool { return taken[n] }); a.rebuilt {
		slices.SortStableFunc(epochs, func(x, y stream.EpochStart) int { return cmp.Compare(x.Start, y.Start) })
		if local := a.job.Epochs; len(local) > 0 {
			epochs = slices.DeleteFunc(epochs, func(x stream.EpochStart) bool { return x.Start >= local[0].Start })
		}
		a.epochs = stream.NewEpochs(append(epochs, a.job.Epochs...))
	}
	return nil
}

func (a *auditor) candidates() (candidates []candidate, err error) {
	gaps, p := a.gaps(), &a.job.Pointer
	for _, name := range a.orphans {
		base := max(record.Offset(name.Number), p.LogStart)
		if name.Kind != object.KindSegment ||
			!slices.ContainsFunc(gaps, func(g object.Range) bool { return g.From <= base && base < g.To }) {
			continue
		}
		o, err := object.Probe[object.Footer](a.ctx, a.bucket, a.partition.Key(name))
		if object.IsMissing(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		f := o.Footer
		c := candidate{f.Entry(name, o.Envelope.Header.Tail(), o.Size), f.Sequence, f.Epochs}
		if f.Stream.Topic != a.job.Stream.Topic {
			c.entry.Restored, c.sequence = true, 0
		}
		if c.entry.Name() == name && f.Stream.Partition == a.job.Stream.Partition && f.End > p.LogStart &&
			f.End <= p.End && agrees(f, a.job.Epochs) && agrees(f, a.old.Epochs) {
			candidates = append(candidates, c)
		}
	}
	return candidates, nil
}

// agrees reports whether an object has the given leader epochs wherever both are known.
func agrees(f *object.Footer, epochs []stream.EpochStart) bool {
	stored, wanted := stream.NewEpochs(f.Epochs), stream.NewEpochs(epochs)
	return !slices.ContainsFunc(slices.Concat(f.Epochs, epochs), func(e stream.EpochStart) bool {
		at := max(e.Start, f.Base)
		x, y := stored.At(at), wanted.At(at)
		return at < f.End && x != y && x != record.NoEpoch && y != record.NoEpoch
	})
}

// repair uploads the bad objects and the gaps that the local log has.
func (a *auditor) repair() error {
	var local []object.Range
	for _, r := range a.job.Ranges {
		local = append(local, object.Range{From: r.From, To: r.To})
	}
	var repaired record.Offset
	for _, gap := range a.gaps() {
		for _, r := range local {
			if r = (object.Range{From: max(r.From, gap.From), To: min(r.To, gap.To)}); r.From >= r.To {
				continue
			}
			if err := a.uploadGap(r); err != nil {
				return err
			}
			repaired = r.To
		}
	}
	local = within(local, &a.pointer)
	for i, e := range slices.Backward(a.all) {
		r := object.Range{From: max(e.Base, a.pointer.LogStart), To: e.End}
		if r.From >= r.To ||
			!slices.ContainsFunc(local, func(l object.Range) bool { return l.From <= r.From && r.To <= l.To }) {
			continue
		}
		again, err := a.bad[e.Base], error(nil)
		if !again && !a.pointer.Tiered && e.End < repaired {
			again, err = a.compactedSince(&e, r)
		}
		if again && err == nil {
			a.all[i], err = a.putSegment(r)
			a.supersede(e.Name(), e.Source)
			delete(a.bad, e.Base)
			repaired = max(repaired, r.To)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// uploadGap uploads one object for each local segment in a range.
func (a *auditor) uploadGap(r object.Range) error {
	var parts []segment.Part
	if err := a.withView(a.job.Stream, r, func(v *segment.View) (err error) {
		parts, err = v.Parts(r.From, r.To)
		return err
	}); err != nil {
		return err
	}
	for _, p := range parts {
		entry, err := a.putSegment(object.Range{From: p.From, To: p.To})
		if err != nil {
			return err
		}
		a.insert(entry)
	}
	return nil
}

// compactedSince reports whether the local log has changed since an object was uploaded. Such an object must be
// replaced together with any later one, whose new version may lack the tombstone for one of its values.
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
