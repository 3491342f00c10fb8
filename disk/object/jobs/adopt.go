package jobs

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// After the metadata was restored, the store has manifests that are later than the pointer's. A review takes over their
// objects as far as these continue the log. The others stay in the store as unknown objects.

// maxLaterManifests bounds the manifests that a review reads. Each lists all objects of its history.
const maxLaterManifests = 32

// later is a manifest that the metadata does not know.
type later struct {
	*object.Manifest
	entries []object.Entry // including those of its pages
}

// start returns the offset below which the manifest's history has deleted the log on purpose.
func (m *later) start() record.Offset {
	start := m.End
	if len(m.entries) > 0 {
		start = m.entries[0].Base
	}
	if len(m.Damaged) > 0 {
		start = min(start, m.Damaged[0].From)
	}
	return start
}

func (a *auditor) adopt() error {
	if a.job.Review == nil {
		return nil
	}
	names := slices.DeleteFunc(slices.Clone(a.listed), func(n object.Name) bool {
		return n.Kind != object.KindManifest || n.Number <= a.job.Pointer.Manifest.Sequence
	})
	slices.SortStableFunc(names, func(x, y object.Name) int { return cmp.Compare(y.Number, x.Number) })
	for _, name := range names[:min(len(names), maxLaterManifests)] {
		m, err := a.readLater(name)
		switch {
		case unreadable(err):
			continue
		case err != nil:
			return err
		case !a.pointer.Tiered:
			a.release(m)
			return nil
		}
		if err := a.continueWith(m); err != nil || a.pointer.End > max(a.job.Review.End, a.job.Pointer.End) {
			return err
		}
	}
	return nil
}

func (a *auditor) readLater(name object.Name) (*later, error) {
	m, _, err := object.Fetch[object.Manifest](a.ctx, a.bucket, a.partition.Key(name))
	if err != nil {
		return nil, err
	}
	l, index := &later{Manifest: m}, object.Index{Manifest: m, Bucket: a.bucket, Partition: a.partition}
	for i := range m.Pages {
		page, err := index.Page(a.ctx, &m.Pages[i])
		if err != nil {
			return nil, err
		}
		l.entries = append(l.entries, page...)
	}
	l.entries = append(l.entries, m.Entries...)
	return l, nil
}

// release drops the objects of a backup that the local log has passed, but that a later manifest still lists, without
// making them pending deletions. The topic may have been tiered in that history, so they may be the only copy.
func (a *auditor) release(m *later) {
	start, from := a.job.Review.Start, m.start()
	if from >= start {
		return
	}
	a.all = slices.DeleteFunc(a.all, func(e object.Entry) bool { return e.Base >= from && e.End <= start })
	a.pointer.LogStart = max(a.pointer.LogStart, min(start, a.pointer.End))
}

// continueWith appends the entries of a manifest that follow the last known one.
func (a *auditor) continueWith(m *later) error {
	have := a.pointer.LogStart
	if n := len(a.all); n > 0 {
		have = max(have, a.all[n-1].End)
	}
	next, _ := slices.BinarySearchFunc(m.entries, have+1, func(e object.Entry, end record.Offset) int {
		return cmp.Compare(e.End, end)
	})
	if joins, err := a.joins(m, next, have); !joins || err != nil {
		return err
	}
	a.expired = max(a.expired, m.start())
	taken, err := a.continuation(m, m.entries[next:])
	if err != nil || len(taken) == 0 {
		return err
	}
	end := taken[len(taken)-1].End
	a.all, a.adopted = append(a.all, taken...), true
	if end >= a.pointer.End {
		a.epochs = stream.NewEpochs(m.Epochs)
	}
	if end > a.pointer.End {
		a.done.Audit.Adopted.From, a.done.Audit.Adopted.To = a.job.Pointer.End, end
		a.pointer.End, a.pointer.LastEpoch = end, record.NoEpoch
	}
	return nil
}

// joins reports whether a manifest has the same records as this log just below an offset, where its entry next begins.
func (a *auditor) joins(m *later, next int, have record.Offset) (bool, error) {
	known := object.Range{To: min(have, m.End)}
	if !sameEpochs(m.Epochs, a.job.Epochs, known) || !sameEpochs(m.Epochs, a.old.Epochs, known) {
		return false, nil
	}
	if len(a.all) == 0 || a.all[len(a.all)-1].End < have {
		return true, nil
	}
	last := &a.all[len(a.all)-1]
	switch {
	case next < len(m.entries) && m.entries[next].Base < have:
		return false, nil
	case next == 0 || m.entries[next-1].End != have || m.entries[next-1].Name() == last.Name():
		return true, nil
	}
	theirs := &m.entries[next-1]
	return a.sameInStore(theirs, []object.Entry{*last}, object.Range{From: max(last.Base, theirs.Base), To: have})
}

// continuation returns the first of some entries that agree with the local log. They end either within its stable
// offsets, or beyond its end.
func (a *auditor) continuation(m *later, entries []object.Entry) (taken []object.Entry, err error) {
	r := a.job.Review
	stable, reached := 0, max(a.pointer.End, r.Start)
	for _, e := range entries {
		shared := object.Range{From: max(e.Base, r.Start, a.pointer.End), To: min(e.End, r.End)}
		beyond := e.End > max(r.End, a.pointer.End)
		ok := e.Base <= reached && (!beyond || r.Scope&tier.Extends != 0) &&
			sameEpochs(m.Epochs, a.job.Epochs, object.Range{From: e.Base, To: shared.To})
		if ok && beyond {
			err = a.bucket.Check(a.ctx, a.partition, &e, false)
			ok, e.Restored = err == nil, true // the restored controller assigns its producer IDs again
		}
		if ok && shared.From < shared.To {
			ok, err = a.sameInLog(&e, shared)
		}
		if err != nil && !unreadable(err) {
			return nil, err
		} else if !ok {
			break
		}
		if taken, reached = append(taken, e), max(reached, e.End); beyond || e.End <= max(r.Stable, a.pointer.End) {
			stable = len(taken)
		}
	}
	return taken[:stable], nil
}
