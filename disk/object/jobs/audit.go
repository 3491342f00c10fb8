package jobs

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// auditor compares a partition's objects with its manifest.
type auditor struct {
	*edit
	listed  []object.Name    // the partition's objects of the job's epoch and earlier ones
	folders map[string]bool  // those that have been listed
	sizes   map[string]int64 // by key

	rebuilt   bool           // the manifest is lost
	all       []object.Entry // what the manifest is to list
	bad       map[record.Offset]bool
	orphans   []object.Name // listed objects that neither the manifest nor a pending deletion names
	lostPages bool
}

func (t *task) audit() error {
	a := &auditor{edit: t.editOf(&object.Index{Manifest: new(object.Manifest), Bucket: t.bucket,
		Partition: t.partition}), folders: map[string]bool{}, sizes: map[string]int64{}, bad: map[record.Offset]bool{}}
	if err := a.list(t.partition); err != nil {
		return err
	}
	a.orphans = a.listed
	if t.job.Pointer.Manifest != (tier.Name{}) {
		for _, step := range []func() error{a.readManifest, a.readPages, a.findOrphans, a.checkEntries, a.fillGaps,
			a.repair, a.conclude} {
			if err := step(); err != nil {
				return err
			}
		}
	}
	for i := 0; t.job.All && i < len(a.orphans); i++ {
		if err := t.bucket.Delete(t.ctx, t.partition.Key(a.orphans[i])); err != nil {
			return err
		}
		t.done.Count++
	}
	return nil
}

// list lists the job's partition or a source of borrowed objects, once.
func (a *auditor) list(p object.Partition) error {
	folder := p.Folder()
	if a.folders[folder] {
		return nil
	}
	a.folders[folder] = true
	return a.bucket.Each(a.ctx, folder, false, func(info object.Info) (bool, error) {
		a.sizes[info.Key] = info.Size
		if name, ok := object.ParseName(info.Key[len(folder):]); ok && p == a.partition && name.Epoch <= a.job.Epoch {
			a.listed = append(a.listed, name)
		}
		return true, nil
	})
}

// refresh reads a manifest or page from the store. If it is lost there but the cache has it, refresh writes it again
// under its key, which also repairs the restore points that name it.
func refresh[T any, P interface {
	*T
	object.Content
}](t *task, key string, own bool) (P, error) {
	v, _, err := object.Fetch[T, P](t.ctx, t.bucket, key)
	if !object.IsMissing(err) {
		return v, err
	}
	if cached, ok := t.bucket.Cache.Get(key).(P); ok && own {
		return cached, t.save(key, cached)
	}
	return nil, err
}

func (a *auditor) readManifest() error {
	m, err := refresh[object.Manifest](a.task, a.partition.Key(object.ManifestName(a.job.Pointer.Manifest)), true)
	if a.rebuilt = object.IsMissing(err); a.rebuilt {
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
		content, err := refresh[object.Page](a.task, key, !p.ref.Source.Borrowed())
		if err == nil {
			p.entries, err = content.Live(key, &p.ref)
		}
		if object.IsMissing(err) {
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
	if a.orphans = slices.DeleteFunc(slices.Clone(a.listed), isNamed); len(a.orphans) == 0 || a.rebuilt {
		return nil
	}
	chain, err := a.superseded(a.old.Previous, 0)
	for _, name := range slices.Concat(chain, a.old.Pending, []object.Name{object.ManifestName(a.old.Previous)}) {
		named[name] = true
	}
	a.orphans = slices.DeleteFunc(a.orphans, isNamed)
	return err
}

// checkEntries finds the objects that are missing or corrupt. A listing may be stale, so only a GET shows that.
func (a *auditor) checkEntries() error {
	for i := range a.all {
		e := &a.all[i]
		if e.End <= a.pointer.LogStart {
			continue
		}
		place := a.partition.At(e.Source)
		if err := a.list(place); err != nil {
			return err
		}
		whole := e.Base <= a.job.Offset && a.job.Offset < e.End || a.old.Intact(e.Range()) != nil
		if !whole && a.sizes[place.Key(e.Name())] == e.Size {
			continue
		}
		if err := a.bucket.Check(a.ctx, a.partition, e, whole); object.IsMissing(err) {
			a.bad[e.Base] = true
		} else if err != nil {
			return err
		}
	}
	return nil
}

// gaps returns the offsets that no entry has.
func (a *auditor) gaps() (gaps []object.Range) {
	var at record.Offset
	for i := range a.all {
		gaps, at = append(gaps, object.Range{From: at, To: a.all[i].Base}), a.all[i].End
	}
	return within(append(gaps, object.Range{From: at, To: a.pointer.End}), &a.pointer)
}

func (a *auditor) insert(e object.Entry) {
	i, _ := slices.BinarySearchFunc(a.all, e.Base, func(e object.Entry, base record.Offset) int {
		return cmp.Compare(e.Base, base)
	})
	a.all = slices.Insert(a.all, i, e)
}

// conclude reports the damage, and writes a manifest if anything has changed.
func (a *auditor) conclude() error {
	damaged := a.gaps()
	for i := range a.all {
		if a.bad[a.all[i].Base] {
			damaged = append(damaged, a.all[i].Range())
		}
	}
	damaged = within(damaged, &a.pointer)
	for _, r := range damaged {
		a.done.Lost = append(a.done.Lost, contract.OffsetRange{From: r.From, To: r.To, Why: fmt.Sprintf(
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
	if !a.rebuilt && kept == len(a.pages) && slices.Equal(rest, a.entries) &&
		slices.Equal(damaged, within(a.damaged, &a.pointer)) && countOffsets(damaged) == a.pointer.Damaged {
		return nil
	}
	for _, p := range a.pages[kept:] {
		a.supersede(p.ref.Name, p.ref.Source)
	}
	if a.rebuilt || a.lostPages { // restore points may need what the lost object named
		a.pending, a.orphans = append(a.pending, a.orphans...), nil
	}
	a.pages, a.entries, a.damaged = a.pages[:kept], rest, damaged
	return a.commit()
}
