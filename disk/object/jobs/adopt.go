package jobs

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// After the metadata was restored, the store has manifests that the metadata does not know. A review takes over their
// objects as far as these continue the log. The others stay in the store as unknown objects.

// maxLaterManifests bounds the manifests that a review reads. Each lists all objects of its history.
const maxLaterManifests = 32

// laterManifest is a manifest that the metadata does not know.
type laterManifest struct {
	*object.Manifest
	entries []object.Entry // including those of its pages
}

// start returns the offset below which the manifest's history has deleted the log on purpose.
func (m *laterManifest) start() record.Offset {
	start := m.End
	if len(m.entries) > 0 {
		start = m.entries[0].Base
	}
	if len(m.Damaged) > 0 {
		start = min(start, m.Damaged[0].From)
	}
	return start
}

// after returns the index of the first entry that ends after an offset.
func (m *laterManifest) after(offset record.Offset) int {
	i, _ := slices.BinarySearchFunc(m.entries, offset+1, func(e object.Entry, end record.Offset) int {
		return cmp.Compare(e.End, end)
	})
	return i
}

// adopt tries the manifests from the latest on. A review raises the leader epoch above those of the objects that it
// keeps, so the highest epoch belongs to the history that the cluster had last.
func (a *auditor) adopt() error {
	if a.job.Review == nil {
		return nil
	}
	p := &a.job.Pointer
	// A broker that was restored from a snapshot of itself may have passed the sequence of a longer history.
	passed := func(n object.Name) bool { return n.Number <= p.Manifest.Sequence && n.Epoch >= p.Fence }
	names := slices.DeleteFunc(slices.Clone(a.orphans), func(n object.Name) bool {
		return n.Kind != object.KindManifest || passed(n) && !a.reviews(tier.ByClaim)
	})
	slices.SortStableFunc(names, func(x, y object.Name) int {
		return cmp.Or(cmp.Compare(y.Epoch, x.Epoch), cmp.Compare(y.Number, x.Number))
	})
	for _, name := range names[:min(len(names), maxLaterManifests)] {
		m, err := a.readLater(name)
		switch {
		case unreadable(err):
			continue
		case err != nil:
			return err
		case passed(name) && m.End <= p.End:
			continue
		case !a.pointer.Tiered:
			a.release(m)
			return a.findOrphans()
		}
		if whole, err := a.continueWith(m); err != nil {
			return err
		} else if whole {
			break
		}
	}
	return a.findOrphans()
}

func (a *auditor) readLater(name object.Name) (*laterManifest, error) {
	m, _, err := object.Fetch[object.Manifest](a.ctx, a.bucket, a.partition.Key(name))
	if err != nil {
		return nil, err
	}
	l, index := &laterManifest{Manifest: m}, object.Index{Manifest: m, Bucket: a.bucket, Partition: a.partition}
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
func (a *auditor) release(m *laterManifest) {
	start, from := a.job.Review.Start, m.start()
	if from >= start {
		return
	}
	a.all = slices.DeleteFunc(a.all, func(e object.Entry) bool { return e.Base >= from && e.End <= start })
	a.pointer.LogStart = max(a.pointer.LogStart, min(start, a.pointer.End))
}

// continueWith takes the entries of a manifest that follow the last known one, and those that precede the log. whole is
// set if no other manifest can have more to adopt.
func (a *auditor) continueWith(m *laterManifest) (whole bool, err error) {
	have := a.pointer.LogStart
	if n := len(a.all); n > 0 {
		have = max(have, a.all[n-1].End)
	}
	next, hadNone := m.after(have), len(a.all) == 0
	if joins, err := a.joins(m, next, have); !joins || err != nil {
		return false, err
	}
	a.expired = max(a.expired, m.start())
	taken, whole, err := a.continuation(m, m.entries[next:])
	if err != nil {
		return false, err
	}
	if len(taken) > 0 {
		a.take(m, taken)
	}
	if hadNone || a.all[0].Base == a.pointer.LogStart {
		a.prepend(m)
	}
	return whole, nil
}

func (a *auditor) take(m *laterManifest, entries []object.Entry) {
	end := entries[len(entries)-1].End
	a.all, a.adopted = append(a.all, entries...), true
	if end >= a.pointer.End {
		a.epochs = joinEpochs(a.old.Epochs, a.job.Epochs, m.Epochs)
	}
	if end > a.pointer.End {
		a.noteAdopted(a.job.Pointer.End, end)
		a.pointer.End, a.pointer.LastEpoch = end, record.NoEpoch
	}
}

func (a *auditor) noteAdopted(from, to record.Offset) {
	if adopted := &a.done.Audit.Adopted; adopted.From < adopted.To {
		from, to = min(from, adopted.From), max(to, adopted.To)
	}
	a.done.Audit.Adopted.From, a.done.Audit.Adopted.To = from, to
}

// joinEpochs returns the leader epochs of lists that agree. Each list counts up to the start of the next.
func joinEpochs(lists ...[]stream.EpochStart) (all stream.Epochs) {
	for _, list := range lists {
		if len(list) > 0 {
			all.TruncateTo(list[0].Start)
		}
		for _, e := range list {
			all.Assign(e.Epoch, e.Start)
		}
	}
	return all
}

// prepend lowers the log start over unknown objects that end where the log begins. They are the records of a topic that
// became tiered after the metadata was copied. This history has never deleted them, or they would not be unknown.
func (a *auditor) prepend(m *laterManifest) {
	r, p, start := a.job.Review, &a.pointer, a.pointer.LogStart
	if len(a.all) > 0 {
		start = min(start, a.all[0].Base)
	}
	last := m.after(start - 1)
	if !a.reviews(tier.ByClaim) || last == len(m.entries) || m.entries[last].End != start {
		return
	}
	// The records that follow must be from before the first claim, or the histories may have diverged below them.
	local := stream.NewEpochs(a.job.Epochs)
	if r.End > start && p.Fence > 0 && local.At(start) >= p.Fence {
		return
	}
	orphans := map[object.Name]bool{}
	for _, name := range a.orphans {
		orphans[name] = true
	}
	first := last + 1
	for ; first > 0 && m.entries[first-1].End == start && orphans[m.entries[first-1].Name()]; first-- {
		start = m.entries[first-1].Base
	}
	if first > last {
		return
	}
	a.noteAdopted(start, p.LogStart)
	a.epochs = joinEpochs(m.Epochs, a.epochs.Entries())
	a.all, a.adopted, p.LogStart = slices.Concat(m.entries[first:last+1], a.all), true, start
}

// joins reports whether a manifest has the same records as this log just below an offset, where its entry next begins.
func (a *auditor) joins(m *laterManifest, next int, have record.Offset) (bool, error) {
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
	if !slices.Contains(a.listed, theirs.Name()) && !theirs.Source.Borrowed() {
		return true, nil // a sweep has found its batches in this log
	}
	return a.sameInStore(theirs, []object.Entry{*last}, object.Range{From: max(last.Base, theirs.Base), To: have})
}

// continuation returns the first of some entries that agree with the local log. They end either within its stable
// offsets, or beyond its end. whole is set unless the local log has other records.
func (a *auditor) continuation(m *laterManifest, entries []object.Entry) (taken []object.Entry, whole bool, err error) {
	if len(entries) == 0 {
		return nil, true, nil
	}
	r, extends := a.job.Review, a.reviews(tier.Extends)
	compared, stable, reached := r.End, 0, max(a.pointer.End, r.Start)
	if extends && m.End > r.End {
		if compared, err = a.comparedEnd(reached); err != nil {
			return nil, false, err
		}
	}
	if first := &entries[0]; first.Base > reached && first.Base == m.start() && a.bridges(m, first.Base) {
		reached = first.Base
	}
	for _, e := range entries {
		shared := object.Range{From: max(e.Base, r.Start, a.pointer.End), To: min(e.End, compared)}
		beyond := e.End > max(r.End, a.pointer.End)
		if e.Base > reached || beyond && !extends {
			break
		}
		ok := sameEpochs(m.Epochs, a.job.Epochs, object.Range{From: e.Base, To: shared.To})
		if ok && shared.From < shared.To {
			ok, err = a.sameInLog(&e, shared)
		}
		if !ok || err != nil {
			return taken[:stable], false, err
		}
		if beyond {
			if err := a.bucket.Check(a.ctx, a.partition, &e, false); unreadable(err) {
				break
			} else if err != nil {
				return nil, false, err
			}
			e.Restored = true // the restored controller assigns its producer IDs again
		}
		taken, reached = append(taken, e), max(reached, e.End)
		if beyond || e.End <= max(min(r.Stable, compared), a.pointer.End) {
			stable = len(taken)
		}
	}
	if stable > 0 && taken[0].Base > max(r.End, a.pointer.End) {
		gap, err := a.putGap(object.Range{From: max(r.End, a.pointer.End), To: taken[0].Base}, taken[0].Time)
		return append([]object.Entry{gap}, taken[:stable]...), true, err
	}
	return taken[:stable], true, nil
}

// comparedEnd returns the offset up to which a longer history must agree with the local log. The restored coordinator
// aborts the transactions that were open, and the store has their real outcome. So the markers at the log's end do not
// count, unless an object of this log already records such an abort: the transaction would be aborted only in part.
func (a *auditor) comparedEnd(from record.Offset) (record.Offset, error) {
	logEnd := a.job.Review.End
	end, err := a.endOfRecords(object.Range{From: from, To: logEnd})
	if err != nil || end == logEnd || len(a.all) == 0 {
		return end, err
	}
	o, err := a.bucket.Segment(a.ctx, a.partition, &a.all[len(a.all)-1])
	if err != nil || slices.ContainsFunc(o.Footer.Aborted, func(x stream.AbortedTxn) bool { return x.Last >= end }) {
		return logEnd, ignoreUnreadable(err)
	}
	return end, nil
}

// bridges reports whether the log can continue with a history whose retention has passed the tier end, up to start. The
// repair then uploads the local records below start, and an object without records covers what remains.
func (a *auditor) bridges(m *laterManifest, start record.Offset) bool {
	r, local := a.job.Review, stream.NewEpochs(a.job.Epochs)
	end := min(start, r.End)
	intact := end <= max(r.Start, a.pointer.End) || len(a.job.Ranges) > 0 && a.job.Ranges[0].To >= end
	return intact && r.Stable >= end && (len(m.Epochs) == 0 || local.At(end-1) <= m.Epochs[0].Epoch)
}

// putGap uploads an object for offsets that no history has any more. It expires with the object after it.
func (a *auditor) putGap(r object.Range, time record.UnixMillis) (object.Entry, error) {
	c := object.Chunk{Base: r.From, Next: r.To, MaxTimestamp: record.NoTimestamp}
	if a.dryRun() {
		return object.Entry{Base: r.From, End: r.To, Time: time}, nil
	}
	epochs := stream.NewEpochs(a.job.Epochs)
	epochs.TruncateTo(r.From)
	return a.putChunk(&object.Footer{Stream: a.job.Stream, Uploaded: time, Epochs: epochs.Entries()}, c, nil)
}
