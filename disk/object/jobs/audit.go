package jobs

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// auditor compares a partition's objects with its manifest.
type auditor struct {
	*edit
	listed []object.Name    // the partition's objects
	dirs   map[string]bool  // the directories that have been listed
	sizes  map[string]int64 // object sizes by key

	manifestLost bool           // the manifest is lost
	all          []object.Entry // the entries of the new manifest
	bad          map[record.Offset]bool
	orphans      []object.Name // listed objects that no manifest entry or pending deletion references
	lostPages    bool

	adopted      bool          // entries of a later manifest have been added to all
	expiredBelow record.Offset // according to a later manifest, lower offsets were deleted intentionally
}

func (t *task) newAuditor() *auditor {
	return &auditor{edit: t.editOf(&object.Index{Manifest: new(object.Manifest), Bucket: t.bucket,
		Partition: t.partition}), dirs: map[string]bool{}, sizes: map[string]int64{}, bad: map[record.Offset]bool{}}
}

func (t *task) audit() error {
	a := t.newAuditor()
	err := runSteps(a.listPartition, a.readManifest, a.readPages, a.findOrphans, a.adopt, a.reachLocalLog)
	if err == nil && (t.job.Pointer.Manifest != tier.Name{} || a.adopted) {
		err = runSteps(a.checkEntries, a.fillGaps, a.repair, a.bridgeExpired, a.bridgeAccepted, a.finish)
	}
	if a.countOrphans(); err == nil && a.reviewsScope(tier.Behind) {
		err = a.findFence()
	}
	return err
}

// findFence reports the lowest offset from which unreferenced objects may belong to another history. It ignores objects
// whose encryption key is missing: they do not show that the histories differ, and they may be needed again if the key
// is recovered.
func (a *auditor) findFence() error {
	found := &a.result.Audit
	found.FenceFrom = math.MaxInt64
	for _, name := range a.orphans {
		base := record.Offset(name.Number)
		if name.Kind != object.KindSegment || base < a.pointer.LogStart || base >= found.FenceFrom {
			continue
		}
		_, err := object.Probe[object.Footer](a.ctx, a.bucket, a.partition.Key(name))
		if err == nil {
			found.FenceFrom = base
		} else if !isUnreadable(err) {
			return err
		}
	}
	return nil
}

func (t *task) reviewsScope(scope tier.Scope) bool {
	return t.job.Review != nil && t.job.Review.Scope&scope != 0
}

func (t *task) dryRun() bool { return t.job.Review != nil && t.job.Review.DryRun }

// isLost reports whether an error means that an object is unusable. A missing encryption key may be a configuration
// mistake, so such an object counts as lost only when the operator claims the store.
func (a *auditor) isLost(err error) bool {
	return object.IsMissing(err) || object.IsUnknownKey(err) && a.reviewsScope(tier.ByClaim)
}

func (a *auditor) listPartition() error { return a.list(a.partition) }

func (a *auditor) countOrphans() {
	found := &a.result.Audit
	found.Leftovers = len(a.orphans) > 0
	for _, name := range a.orphans {
		if name.Kind != object.KindSegment {
			continue
		}
		if base := record.Offset(name.Number); found.Unknown == 0 || base < found.UnknownFrom {
			found.UnknownFrom = base
		}
		found.Unknown, found.Fence = found.Unknown+1, max(found.Fence, name.Epoch+1)
	}
}

// list lists the objects of the job's partition, or of a partition from which it borrows objects. It lists each
// partition only once.
func (a *auditor) list(p object.Partition) error {
	dir := p.Folder()
	if a.dirs[dir] {
		return nil
	}
	a.dirs[dir] = true
	return a.bucket.Each(a.ctx, dir, false, func(info object.Info) (bool, error) {
		a.sizes[info.Key] = info.Size
		if name, ok := object.ParseName(info.Key[len(dir):]); ok && p == a.partition {
			a.listed = append(a.listed, name)
		}
		return true, nil
	})
}

// fetchOrRewrite reads a manifest or page from the store. If the store has lost the object but the cache still has it,
// fetchOrRewrite uploads it again under the same key. That also repairs the restore points that reference it.
func fetchOrRewrite[T any, P interface {
	*T
	object.Content
}](t *task, key string, own bool) (P, error) {
	v, _, err := object.Fetch[T, P](t.ctx, t.bucket, key)
	if !object.IsMissing(err) {
		return v, err
	}
	if cached, ok := t.bucket.Cache.Get(key).(P); ok && own && !t.dryRun() {
		return cached, t.save(key, cached)
	}
	return nil, err
}

func (a *auditor) readManifest() error {
	if a.job.Pointer.Manifest == (tier.Name{}) {
		return nil
	}
	m, err := fetchOrRewrite[object.Manifest](a.task, a.partition.Key(object.ManifestName(a.job.Pointer.Manifest)),
		true)
	if a.manifestLost = a.isLost(err); a.manifestLost {
		return nil
	} else if err == nil {
		a.edit = a.editOf(&object.Index{Manifest: m, Bucket: a.bucket, Partition: a.partition})
	}
	return err
}

// readPages gathers all entries. The offsets of a lost page become a gap.
func (a *auditor) readPages() error {
	for i := range a.pages {
		p := &a.pages[i]
		key := a.old.PageKey(&p.ref)
		content, err := fetchOrRewrite[object.Page](a.task, key, !p.ref.Source.Borrowed())
		if err == nil {
			p.entries, err = content.Live(key, &p.ref)
		}
		if a.isLost(err) {
			a.lostPages = true
		} else if err != nil {
			return err
		}
		a.all = append(a.all, p.entries...)
	}
	a.all = append(a.all, a.entries...)
	return nil
}

func (a *auditor) findOrphans() error {
	named := map[object.Name]bool{object.ManifestName(a.job.Pointer.Manifest): true}
	for i := range a.pages {
		named[a.pages[i].ref.Name] = true
	}
	for i := range a.all {
		named[a.all[i].Name()] = true
	}
	isNamed := func(n object.Name) bool { return named[n] }
	if a.orphans = slices.DeleteFunc(slices.Clone(a.listed), isNamed); len(a.orphans) == 0 || a.manifestLost {
		return nil
	}
	chain, err := a.pendingDeletions(a.old.Previous, 0)
	for _, name := range slices.Concat(chain, a.old.Pending, []object.Name{object.ManifestName(a.old.Previous)}) {
		named[name] = true
	}
	a.orphans = slices.DeleteFunc(a.orphans, isNamed)
	return err
}

// checkEntries finds the objects that are missing or corrupt. A listing may be stale, so it confirms each suspected
// loss with a GET request.
func (a *auditor) checkEntries() error {
	for i := range a.all {
		e := &a.all[i]
		if e.End <= a.pointer.LogStart || e.Size == 0 { // a dry run does not upload the empty object for a gap
			continue
		}
		place := a.partition.At(e.Source)
		if err := a.list(place); err != nil {
			return err
		}
		damaged := a.old.Intact(e.Range()) != nil
		whole := damaged || e.Base <= a.job.Offset && a.job.Offset < e.End
		if !whole && a.sizes[place.Key(e.Name())] == e.Size && !a.reviewsScope(tier.Rekeyed) {
			continue
		}
		if err := a.bucket.Check(a.ctx, a.partition, e, whole); a.isLost(err) || damaged && isUnreadable(err) {
			a.bad[e.Base] = true
		} else if err != nil {
			return err
		}
	}
	return nil
}

// gaps returns the offset ranges that no entry covers.
func (a *auditor) gaps() (gaps []object.Range) {
	var at record.Offset
	for i := range a.all {
		gaps, at = append(gaps, object.Range{From: at, To: a.all[i].Base}), a.all[i].End
	}
	return clampRanges(append(gaps, object.Range{From: at, To: a.pointer.End}), &a.pointer)
}

func (a *auditor) insert(e object.Entry) {
	i, _ := slices.BinarySearchFunc(a.all, e.Base, func(e object.Entry, base record.Offset) int {
		return cmp.Compare(e.Base, base)
	})
	a.all = slices.Insert(a.all, i, e)
}

// damagedRanges returns the offset ranges that no intact entry covers.
func (a *auditor) damagedRanges() []object.Range {
	damaged := a.gaps()
	for i := range a.all {
		if a.bad[a.all[i].Base] {
			damaged = append(damaged, a.all[i].Range())
		}
	}
	return clampRanges(damaged, &a.pointer)
}

// preserveLatestTimestamp prevents retention from deleting a gap too early when the manifest was lost together with the
// gap's objects. If no remaining object has the partition's latest timestamp, a lost object had it, so the first object
// after the gap inherits that timestamp. It also inherits the timestamp of a lost oldest object, which the pointer has.
func (a *auditor) preserveLatestTimestamp(damaged []object.Range) {
	if !a.manifestLost || len(damaged) == 0 {
		return
	}
	p := &a.job.Pointer
	i := slices.IndexFunc(a.all, func(e object.Entry) bool { return e.Base >= damaged[0].To })
	if i < 0 {
		return
	}
	if !slices.ContainsFunc(a.all, func(e object.Entry) bool { return e.MaxTimestamp >= p.MaxTimestamp }) {
		a.all[i].Time = max(a.all[i].Time, p.MaxTimestamp)
	}
	if damaged[0].From < p.Oldest.End && p.Oldest.End <= damaged[0].To {
		a.all[i].Time = max(a.all[i].Time, p.Oldest.Time)
	}
}

// findExpiring reports the offset up to which the topic's retention would delete the adopted objects at once.
func (a *auditor) findExpiring() {
	var bytes int64
	for i := range a.all {
		bytes += a.all[i].Bytes
	}
	for i := 0; a.adopted && i < len(a.all); i++ {
		e := &a.all[i]
		if bytes -= e.Bytes; e.Time >= a.job.Before && (a.job.Review.RetentionBytes < 0 ||
			bytes < a.job.Review.RetentionBytes) {
			break
		}
		a.result.Audit.Expiring = e.End
	}
}

// finish reports the damaged offsets, and writes a new manifest if anything has changed.
func (a *auditor) finish() error {
	damaged := a.damagedRanges()
	if p := &a.pointer; len(damaged) > 0 && damaged[0].From == p.LogStart && a.expiredBelow > p.LogStart {
		p.LogStart = min(damaged[0].To, a.expiredBelow)
		damaged = clampRanges(damaged, p)
	}
	a.preserveLatestTimestamp(damaged)
	a.findExpiring()
	if a.dryRun() { // higher offsets can be repaired from the local log
		damaged = clampRanges(damaged, &tier.Pointer{End: a.job.Review.Start})
	}
	for _, r := range damaged {
		a.result.Lost = append(a.result.Lost, contract.OffsetRange{From: r.From, To: r.To, Why: fmt.Sprintf(
			"the segment objects in %s for offsets %d to %d are missing or corrupt", a.partition.Folder(), r.From,
			r.To-1)})
	}
	rest, kept := a.all, 0
	for _, p := range a.pages {
		if p.entries == nil || len(rest) < len(p.entries) || !slices.Equal(rest[:len(p.entries)], p.entries) {
			break
		}
		rest, kept = rest[len(p.entries):], kept+1
	}
	if a.dryRun() || !a.manifestLost && kept == len(a.pages) && slices.Equal(rest, a.entries) &&
		slices.Equal(damaged, clampRanges(a.damaged, &a.pointer)) && countOffsets(damaged) == a.pointer.Damaged &&
		a.pointer.LogStart == a.job.Pointer.LogStart {
		return nil
	}
	a.result.Audit.Repaired = true
	for _, p := range a.pages[kept:] {
		a.supersede(p.ref.Name, p.ref.Source)
	}
	a.pages, a.entries, a.damaged = a.pages[:kept], rest, damaged
	return a.commit()
}
