package jobs

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"odradek/core/tier"
	"odradek/disk/object"
)

// A listing may be stale, so the checks in this file confirm with a GET request that an object is missing.

// These constants limit the listing pages and the partitions that are checked for each periodic restore point. The
// check for the next restore point continues where this one stopped.
const (
	pagesPerPoint      = 4
	partitionsPerPoint = 200
)

// packSummary holds the parts of a pack's index that are needed to check the pack.
type packSummary struct {
	size     int64
	parts    []object.Part
	previous []tier.Pack
}

// summarizePack caches a summary of a pack's index, so that later restore points can check the pack without a download.
func (t *task) summarizePack(o *object.Opened[object.Pack]) *packSummary {
	const packBytes, partBytes = 24, 80
	s, seen := &packSummary{size: o.Size, parts: o.Footer.Parts}, map[tier.Pack]bool{{}: true}
	for i := range o.Footer.Cuts {
		if p := o.Footer.Cuts[i].Previous; !seen[p] {
			seen[p], s.previous = true, append(s.previous, p)
		}
	}
	t.summaries.Put(o.Key, s, int64(len(s.previous)*packBytes+len(s.parts)*partBytes))
	return s
}

func (t *task) packSummary(pack tier.Pack) (*packSummary, error) {
	if s, ok := t.summaries.Get(t.root.PackKey(pack)).(*packSummary); ok {
		return s, nil
	}
	o, err := object.Probe[object.Pack](t.ctx, t.bucket, t.root.PackKey(pack))
	if err != nil {
		return nil, err
	}
	return t.summarizePack(o), nil
}

// isOwnCut reports whether a cut was taken for restore point p and not carried over from an earlier one. A partial
// restore point gives no guarantee for cuts that were carried over.
func isOwnCut(p *object.Point, c *object.PointCut) bool { return c.Pack.Point == p.Number }

// neededPacks returns the packs that a restore point depends on, oldest first. The result may include additional packs.
func (t *task) neededPacks(p *object.Point) (packs []tier.Pack, err error) {
	seen, since := map[tier.Pack]bool{{}: true}, map[int32]int64{}
	add := func(pack tier.Pack) {
		if !seen[pack] && pack.Point >= since[int32(pack.Broker)] {
			seen[pack], packs = true, append(packs, pack)
		}
	}
	for i := range p.Cuts {
		if c := &p.Cuts[i]; isOwnCut(p, c) {
			since[int32(c.Pack.Broker)] = min(cmp.Or(since[int32(c.Pack.Broker)], p.Number), earliestPack(c, p.Number))
		}
	}
	for i := range p.Cuts {
		if c := &p.Cuts[i]; isOwnCut(p, c) {
			if add(c.Previous); c.From < c.End {
				add(c.Pack)
			}
		}
	}
	for i := 0; i < len(packs); i++ {
		s, err := t.packSummary(packs[i])
		if err != nil {
			return nil, err
		}
		for _, previous := range s.previous {
			add(previous)
		}
	}
	slices.SortFunc(packs, func(a, b tier.Pack) int {
		return cmp.Or(cmp.Compare(a.Point, b.Point), cmp.Compare(a.Broker, b.Broker))
	})
	return packs, nil
}

// checkPacks checks that packs and their parts exist with the right sizes.
func (t *task) checkPacks(packs []tier.Pack) error {
	l := lister{task: t, prefix: t.root.PointsKey()}
	var sizes map[string]int64
	for i, pack := range packs {
		s, err := t.packSummary(pack)
		if err == nil && (i == 0 || pack.Point != packs[i-1].Point) {
			sizes, err = l.sizes(t.root.PointFolder(pack.Point))
		}
		if err == nil {
			err = t.checkSize(t.root.PackKey(pack), s.size, sizes)
		}
		for j := 0; err == nil && j < len(s.parts); j++ {
			err = t.checkSize(t.root.PartKey(pack, s.parts[j].ID), s.parts[j].Size, sizes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *task) checkSize(key string, size int64, listed map[string]int64) error {
	if listed[key] == size {
		return nil
	}
	last, err := t.Store.Get(t.ctx, key, size-1, 2, nil)
	switch {
	case errors.Is(err, object.ErrNotFound):
		return &object.Missing{Key: key, Err: err}
	case err == nil && len(last) != 1:
		return &object.Missing{Key: key, Err: object.Corrupt(fmt.Sprintf("its size is not %d bytes", size))}
	}
	return err
}

// checkBeforeWriting fails if a new restore point would reference an object that does not exist. Offsets that are
// already known to be lost are counted and cause no failure, because no later restore point could contain them either.
func (t *task) checkBeforeWriting(p *object.Point) error {
	packs, err := t.neededPacks(p)
	if err == nil { // the newest packs have just been read
		err = t.checkPacks(slices.DeleteFunc(packs, func(pack tier.Pack) bool { return pack.Point == p.Number }))
	}
	var cuts []*object.PointCut
	for i := 0; err == nil && i < len(p.Cuts); i++ {
		c := &p.Cuts[i]
		if !isOwnCut(p, c) || c.Pointer.Manifest == (tier.Name{}) || c.LogStart >= min(c.Pointer.End, c.End) {
			continue
		}
		if cuts = append(cuts, c); c.Pointer.Damaged > 0 {
			var index *object.Index
			if index, err = t.bucket.Index(t.ctx, t.root.Partition(c.Stream), &c.Pointer); err == nil {
				t.result.Count += countOffsets(clampRanges(index.Damaged,
					&tier.Pointer{LogStart: c.LogStart, End: c.End}))
			}
		}
	}
	if err != nil {
		return err
	}
	return t.checkSegments(cuts)
}

func (t *task) checkSegments(cuts []*object.PointCut) error {
	dirs := make(map[*object.PointCut]string, len(cuts))
	for _, c := range cuts {
		dirs[c] = t.root.Partition(c.Stream).Folder()
	}
	slices.SortFunc(cuts, func(a, b *object.PointCut) int { return cmp.Compare(dirs[a], dirs[b]) })
	if !t.job.All {
		cuts = cuts[sort.Search(len(cuts), func(i int) bool { return dirs[cuts[i]] >= t.job.Cursor }):]
	}
	own := &lister{task: t, prefix: t.root.TopicsKey()}
	for i, c := range cuts {
		if !t.job.All && (own.pages >= t.Limits.Of(pagesPerPoint) || i >= t.Limits.Of(partitionsPerPoint)) {
			t.result.Cursor = dirs[c]
			break
		}
		if err := t.checkCut(c, own); err != nil {
			return err
		}
	}
	return nil
}

// checkCut checks the manifest, the pages and the segment objects of one partition.
func (t *task) checkCut(c *object.PointCut, own *lister) error {
	part := t.root.Partition(c.Stream)
	sizes, err := own.sizes(part.Folder())
	if err != nil {
		return err
	}
	listed := map[object.Origin]map[string]int64{{}: sizes}
	reload := func(key string) { // evicts the object from the cache, so that the next read goes to the store
		if t.job.All || sizes[key] == 0 {
			t.bucket.Cache.Forget(key)
		}
	}
	reload(part.Key(object.ManifestName(c.Pointer.Manifest)))
	index, err := t.bucket.Index(t.ctx, part, &c.Pointer)
	if err != nil {
		return err
	}
	for i := range index.Pages {
		reload(index.PageKey(&index.Pages[i]))
	}
	for at := c.LogStart; at < c.End; {
		entries, err := index.From(t.ctx, at)
		if err != nil || len(entries) == 0 {
			return err
		}
		for i := range entries {
			e := &entries[i]
			if at = e.End; e.Base >= c.End || index.Intact(e.Range()) != nil {
				continue
			}
			place := part.At(e.Source)
			if listed[e.Source] == nil {
				listed[e.Source], err = (&lister{task: t, prefix: place.Folder()}).sizes(place.Folder())
			}
			if err == nil && listed[e.Source][place.Key(e.Name())] != e.Size {
				err = t.bucket.Check(t.ctx, part, e, false)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
