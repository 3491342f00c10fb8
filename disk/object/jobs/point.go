package jobs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/points"
	"odradek/disk/segment/formats"
)

// loadPoint returns one of the cluster's restore points, or nil if it does not exist or cannot be read.
func (t *task) loadPoint(number int64) (*object.Point, error) {
	if number == 0 {
		return nil, nil
	}
	p, err := object.Load[object.Point](t.ctx, t.bucket, t.root.PointKey(number))
	return p, ignoreUnreadable(err)
}

func (t *task) writePoint() error {
	backup := t.job.Backup
	previous, err := t.loadPoint(backup.Newest.Number)
	if err != nil {
		return err
	} else if previous == nil {
		previous = new(object.Point)
	}
	cuts, err := t.packedCuts(previous)
	if err != nil {
		return err
	}
	p := &object.Point{PointInfo: object.PointInfo{Stored: tier.Stored{Number: backup.Number, Time: backup.Time},
		Packs: backup.Number, Sources: backup.Sources}}
	for _, id := range slices.SortedFunc(slices.Values(t.job.Streams), formats.CompareIDs) {
		c := cuts[id]
		if c == nil {
			c, p.Partial = previous.Cut(id), true
		}
		if c != nil {
			p.Cuts, p.Packs = append(p.Cuts, *c), min(p.Packs, earliestPack(c, p.Number))
		}
	}
	if p.Partial { // the cuts that were carried over may reference borrowed objects
		p.Sources = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Sources, previous.Sources))))
	}
	if p.Earlier, err = t.describeEarlier(p.Number, backup.Newest.Number); err != nil {
		return err
	}
	t.result.Stored = p.Stored
	return runSteps(func() error { return t.checkBeforeWriting(p) },
		func() error { return t.writeCatalog(p, previous) },
		t.markFork, t.markDamage, t.checkToken, func() error { return t.save(t.root.PointKey(p.Number), p) })
}

// markDamage writes a marker object if the restore point lacks records, so that a listing shows the damage.
func (t *task) markDamage() error {
	if t.result.Count == 0 {
		return nil
	}
	return t.save(t.root.DamageKey(t.job.Backup.Number), &object.Damage{})
}

// checkToken prevents two clusters from writing the same restore point. A new owner writes its token and then looks for
// packs. This cluster has written its packs and now reads the token, so at least one of the two clusters detects the
// other.
func (t *task) checkToken() error {
	owner, _, err := object.Fetch[object.Owner](t.ctx, t.bucket, t.root.OwnerKey())
	if err == nil && !slices.Contains(t.job.Tokens, owner.Token) {
		err = errors.New("the owner of the store has changed")
	} else if object.IsMissing(err) {
		err = errors.New(err.Error()) // hide the error type: no data is missing, so the core must not start a review
	}
	return err
}

// packedCuts returns the cuts from the indexes of the restore point's packs.
func (t *task) packedCuts(previous *object.Point) (map[stream.ID]*object.PointCut, error) {
	cuts := map[stream.ID]*object.PointCut{}
	for _, pack := range t.job.Backup.Packs {
		if pack == (tier.Pack{}) {
			continue
		}
		index, err := object.Probe[object.Pack](t.ctx, t.bucket, t.root.PackKey(pack))
		if err != nil {
			return nil, err
		}
		t.summarizePack(index)
		for i := range index.Footer.Cuts {
			packed := &index.Footer.Cuts[i]
			c := &object.PointCut{Cut: packed.Cut, Pack: pack}
			for _, run := range packed.Runs {
				for _, chunk := range run.Chunks {
					c.Bytes += chunk.Bytes
				}
			}
			if previousCut := previous.Cut(c.Stream); previousCut != nil && c.Previous != (tier.Pack{}) &&
				previousCut.Pointer.End == c.Pointer.End {
				c.Bytes += previousCut.Bytes
			}
			if other := cuts[c.Stream]; other == nil || other.Epoch < c.Epoch {
				cuts[c.Stream] = c
			}
		}
	}
	return cuts, nil
}

// earliestPack returns the earliest restore point whose pack a cut depends on. It returns fallback if the cut depends
// on no pack.
func earliestPack(c *object.PointCut, fallback int64) int64 {
	earliest := fallback
	if c.From < c.End {
		earliest = c.Pack.Point
	}
	for _, number := range []int64{c.Previous.Point, c.Since} {
		if number > 0 {
			earliest = min(earliest, number)
		}
	}
	return earliest
}

// writeCatalog uploads the catalog of a restore point. It reuses the catalog of the previous restore point if that is
// identical and still exists.
func (t *task) writeCatalog(p, previous *object.Point) error {
	catalog, err := points.NewCatalog(t.job.Image, t.job.Streams)
	if err != nil {
		return fmt.Errorf("cannot encode the catalog of restore point %d: %w", p.Number, err)
	}
	if p.Catalog = sha256.Sum256(object.Encode(catalog)); p.Catalog == previous.Catalog &&
		previous.Number > t.job.Backup.Damaged {
		p.Catalogs = previous.Catalogs
		if usable, err := t.catalogIsReusable(t.root.CatalogKey(p.CatalogRef())); usable || err != nil {
			return err
		}
	}
	p.Catalogs = p.Number
	return t.save(t.root.CatalogKey(p.CatalogRef()), catalog)
}

// catalogIsReusable reports whether a catalog exists and is encrypted with the current key. Reusing any other catalog
// would keep a retired key in use, or leave the catalog unencrypted, until the metadata changes.
func (t *task) catalogIsReusable(key string) (bool, error) {
	if t.job.All {
		if _, _, err := object.Fetch[object.Catalog](t.ctx, t.bucket, key); err != nil {
			return false, ignoreUnreadable(err)
		}
	}
	data, err := t.Store.Get(t.ctx, key, 0, object.HeaderSize, nil)
	if err != nil {
		return false, ignoreNotFound(err)
	}
	header, err := object.ParseHeader(data, object.KindCatalog)
	return err == nil && t.Keys.Current(&header), nil
}
