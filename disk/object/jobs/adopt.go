package jobs

import (
	"cmp"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// After the cluster metadata is restored from an older copy, the store can contain manifests that the metadata does not
// reference. They describe a different history of the log. A review, which is an audit that expects such manifests,
// adopts their objects if these continue the current log. The other objects stay in the store as unknown (unreferenced)
// objects.

// maxLaterManifests limits the number of manifests that a review reads. Each manifest lists all objects of its history.
const maxLaterManifests = 32

// laterManifest is a manifest that the cluster metadata does not reference.
type laterManifest struct {
	*object.Manifest
	entries []object.Entry // including those of its pages
}

// start returns the manifest's log start offset. Lower offsets were deleted intentionally.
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

// indexAfter returns the index of the first entry that ends after an offset.
func (m *laterManifest) indexAfter(offset record.Offset) int {
	i, _ := slices.BinarySearchFunc(m.entries, offset+1, func(e object.Entry, end record.Offset) int {
		return cmp.Compare(e.End, end)
	})
	return i
}

// adopt tries to adopt the objects of the unreferenced manifests, newest first. A review raises the leader epoch above
// the epochs of the objects that it keeps, so the manifest with the highest epoch describes the most recent history.
func (a *auditor) adopt() error {
	if a.job.Review == nil {
		return nil
	}
	p := &a.job.Pointer
	// A broker that was restored from a disk snapshot may already have reached a higher sequence number than the
	// manifest of a longer history.
	isOlder := func(n object.Name) bool { return n.Number <= p.Manifest.Sequence && n.Epoch >= p.Fence }
	names := slices.DeleteFunc(slices.Clone(a.orphans), func(n object.Name) bool {
		return n.Kind != object.KindManifest || isOlder(n) && !a.reviewsScope(tier.ByClaim)
	})
	slices.SortStableFunc(names, func(x, y object.Name) int {
		return cmp.Or(cmp.Compare(y.Epoch, x.Epoch), cmp.Compare(y.Number, x.Number))
	})
	for _, name := range names[:min(len(names), maxLaterManifests)] {
		m, err := a.readLaterManifest(name)
		switch {
		case isUnreadable(err):
			continue
		case err != nil:
			return err
		case isOlder(name) && m.End <= p.End:
			continue
		case !a.pointer.Tiered:
			a.releaseBackupObjects(m)
			return a.findOrphans()
		}
		if done, err := a.adoptFromManifest(m); err != nil {
			return err
		} else if done {
			break
		}
	}
	return a.findOrphans()
}

// reachLocalLog extends the tier end to the start of the local log if a claim has adopted no objects for the offsets in
// between. No restore point could be taken otherwise.
func (a *auditor) reachLocalLog() error {
	if p := &a.pointer; a.reviewsScope(tier.ByClaim) && p.Tiered && p.End < a.job.Review.Start {
		a.epochs, a.adopted = joinEpochs(a.epochs.Entries(), a.job.Epochs), true
		p.End, p.LastEpoch = a.job.Review.Start, record.NoEpoch
	}
	return nil
}

// bridgeExpired covers a gap at the tier end with an empty object if a later manifest shows that its offsets have
// expired. They would otherwise count as lost.
func (a *auditor) bridgeExpired() error {
	n := len(a.all)
	if n == 0 || a.all[n-1].End >= a.pointer.End || a.expiredBelow < a.pointer.End {
		return nil
	}
	gap, err := a.putGap(object.Range{From: a.all[n-1].End, To: a.pointer.End}, a.all[n-1].Time)
	if err == nil {
		a.all = append(a.all, gap)
	}
	return err
}

func (a *auditor) readLaterManifest(name object.Name) (*laterManifest, error) {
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

// releaseBackupObjects drops the entries of backup objects that are below the local log start but that a later manifest
// still lists. It does not schedule the objects for deletion: the topic may have been tiered in the later history, so
// they may be the only copy of their records.
func (a *auditor) releaseBackupObjects(m *laterManifest) {
	start, from := a.job.Review.Start, m.start()
	if from >= start {
		return
	}
	a.all = slices.DeleteFunc(a.all, func(e object.Entry) bool { return e.Base >= from && e.End <= start })
	a.pointer.LogStart = max(a.pointer.LogStart, min(start, a.pointer.End))
}

// adoptFromManifest adopts the entries of m that follow the last known entry, and the entries that precede the log
// start. done is true if no other manifest can have more entries to adopt.
func (a *auditor) adoptFromManifest(m *laterManifest) (done bool, err error) {
	knownEnd := a.pointer.LogStart
	if n := len(a.all); n > 0 {
		knownEnd = max(knownEnd, a.all[n-1].End)
	}
	next, wasEmpty := m.indexAfter(knownEnd), len(a.all) == 0
	if matches, err := a.matchesBelow(m, next, knownEnd); !matches || err != nil {
		return false, err
	}
	a.expiredBelow = max(a.expiredBelow, m.start())
	accepted, done, err := a.matchingPrefix(m, m.entries[next:])
	if err != nil {
		return false, err
	}
	if len(accepted) > 0 {
		a.appendAdopted(m, accepted)
	}
	if wasEmpty || a.all[0].Base == a.pointer.LogStart {
		a.prepend(m)
	}
	return done, nil
}

func (a *auditor) appendAdopted(m *laterManifest, entries []object.Entry) {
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
	if adopted := &a.result.Audit.Adopted; adopted.From < adopted.To {
		from, to = min(from, adopted.From), max(to, adopted.To)
	}
	a.result.Audit.Adopted.From, a.result.Audit.Adopted.To = from, to
}

// joinEpochs merges lists of leader epochs that do not conflict. Each list applies up to the start of the next one.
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

// prepend lowers the log start offset to include unreferenced objects that end where the log begins. They hold the
// records of a topic that became tiered after the metadata was copied, or records that have expired, perhaps under an
// outdated retention. Records that DeleteRecords has removed never return. During a pause, it also adopts the entries
// of missing objects, so that a replica repairs them or the claim reports them.
func (a *auditor) prepend(m *laterManifest) {
	r, p, start := a.job.Review, &a.pointer, a.pointer.LogStart
	if len(a.all) > 0 {
		start = min(start, a.all[0].Base)
	}
	last := m.indexAfter(start - 1)
	if !a.reviewsScope(tier.ByClaim) || last == len(m.entries) || m.entries[last].End != start {
		return
	}
	// The records that follow must predate the first time that the cluster claimed the store. Otherwise the two
	// histories may have diverged at a lower offset.
	local := stream.NewEpochs(a.job.Epochs)
	if r.End > start && p.Fence > 0 && local.At(start) >= p.Fence {
		return
	}
	isOrphan := map[object.Name]bool{} // for each listed object
	for _, name := range a.listed {
		isOrphan[name] = false
	}
	for _, name := range a.orphans {
		isOrphan[name] = true
	}
	adopts := func(e *object.Entry) bool {
		orphan, listed := isOrphan[e.Name()]
		isMissing := r.Paused && !listed && !e.Source.Borrowed() && e.Base >= a.expiredBelow
		return e.End > p.DeletedBelow && (orphan || isMissing)
	}
	first := last + 1
	for ; first > 0 && m.entries[first-1].End == start && adopts(&m.entries[first-1]); first-- {
		start = m.entries[first-1].Base
	}
	if first > last {
		return
	}
	start = max(start, p.DeletedBelow)
	a.noteAdopted(start, p.LogStart)
	a.epochs = joinEpochs(m.Epochs, a.epochs.Entries())
	a.all, a.adopted, p.LogStart = slices.Concat(m.entries[first:last+1], a.all), true, start
}

// matchesBelow reports whether m has the same records as this log just below knownEnd. next is the index of the first
// entry of m that ends after knownEnd.
func (a *auditor) matchesBelow(m *laterManifest, next int, knownEnd record.Offset) (bool, error) {
	known := object.Range{To: min(knownEnd, m.End)}
	if !sameEpochs(m.Epochs, a.job.Epochs, known) || !sameEpochs(m.Epochs, a.old.Epochs, known) {
		return false, nil
	}
	if len(a.all) == 0 || a.all[len(a.all)-1].End < knownEnd {
		return true, nil
	}
	last := &a.all[len(a.all)-1]
	switch {
	case next < len(m.entries) && m.entries[next].Base < knownEnd:
		return false, nil
	case next == 0 || m.entries[next-1].End != knownEnd || m.entries[next-1].Name() == last.Name():
		return true, nil
	}
	otherEntry := &m.entries[next-1]
	if !slices.Contains(a.listed, otherEntry.Name()) && !otherEntry.Source.Borrowed() {
		return true, nil // a sweep has deleted the object because this log has the same batches
	}
	return a.sameInStore(otherEntry, []object.Entry{*last},
		object.Range{From: max(last.Base, otherEntry.Base), To: knownEnd})
}

// matchingPrefix returns the leading entries that match the local log. The result ends either within the log's stable
// offsets or beyond the log's end. done is true unless the local log has different records.
func (a *auditor) matchingPrefix(
	m *laterManifest, entries []object.Entry,
) (accepted []object.Entry, done bool, err error) {
	if len(entries) == 0 {
		return nil, true, nil
	}
	r, extends := a.job.Review, a.reviewsScope(tier.Extends)
	compared, stable, reached := r.End, 0, max(a.pointer.End, r.Start)
	if extends && m.End > r.End {
		if compared, err = a.comparisonEnd(reached); err != nil {
			return nil, false, err
		}
	}
	if first := &entries[0]; first.Base > reached && first.Base == m.start() && a.canFillGapTo(m, first.Base) {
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
			return accepted[:stable], false, err
		}
		if beyond {
			if err := a.bucket.Check(a.ctx, a.partition, &e, false); isUnreadable(err) {
				break
			} else if err != nil {
				return nil, false, err
			}
			e.Restored = true // the restored controller will reuse the object's producer IDs
		}
		accepted, reached = append(accepted, e), max(reached, e.End)
		if beyond || e.End <= max(min(r.Stable, compared), a.pointer.End) {
			stable = len(accepted)
		}
	}
	if stable > 0 && accepted[0].Base > max(r.End, a.pointer.End) {
		gap, err := a.putGap(object.Range{From: max(r.End, a.pointer.End), To: accepted[0].Base}, accepted[0].Time)
		return append([]object.Entry{gap}, accepted[:stable]...), true, err
	}
	return accepted[:stable], true, nil
}

// comparisonEnd returns the offset up to which a longer history must match the local log. After a restore, the
// transaction coordinator aborts the open transactions, but the store has their real outcome. The markers at the end of
// the log are therefore excluded from the comparison. They are included if an object of this log already records such
// an abort, because the transaction would otherwise be only partly aborted.
func (a *auditor) comparisonEnd(from record.Offset) (record.Offset, error) {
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

// canFillGapTo reports whether the log can continue with a history in which retention has moved the log start beyond
// the tier end, to start. The repair step then uploads the local records below start, and an empty object covers the
// rest of the gap.
func (a *auditor) canFillGapTo(m *laterManifest, start record.Offset) bool {
	r, local := a.job.Review, stream.NewEpochs(a.job.Epochs)
	end := min(start, r.End)
	intact := end <= max(r.Start, a.pointer.End) || len(a.job.Ranges) > 0 && a.job.Ranges[0].To >= end
	return intact && r.Stable >= end && (len(m.Epochs) == 0 || local.At(end-1) <= m.Epochs[0].Epoch)
}

// putGap uploads an empty object for offsets that no longer exist in any history. It expires together with the next
// object.
func (a *auditor) putGap(r object.Range, time record.UnixMillis) (object.Entry, error) {
	c := object.Chunk{Base: r.From, Next: r.To, MaxTimestamp: record.NoTimestamp}
	if a.dryRun() {
		return object.Entry{Base: r.From, End: r.To, Time: time}, nil
	}
	epochs := stream.NewEpochs(a.job.Epochs)
	epochs.TruncateTo(r.From)
	return a.putChunk(&object.Footer{Stream: a.job.Stream, Uploaded: time, Epochs: epochs.Entries()}, c, nil)
}
