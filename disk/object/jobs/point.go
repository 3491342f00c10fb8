package jobs

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/points"
	"odradek/disk/segment/formats"
)

// loadPoint returns one of the cluster's points. That is nil if it does not exist or is corrupt.
func (t *task) loadPoint(number int64) (*object.Point, error) {
	if number == 0 {
		return nil, nil
	}
	p, err := object.Load[object.Point](t.ctx, t.bucket, t.root.PointKey(number))
	if object.IsMissing(err) {
		return nil, nil
	}
	return p, err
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
	if p.Partial { // the cuts that it keeps may borrow
		p.Sources = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Sources, previous.Sources))))
	}
	for _, info := range append(slices.Clip(previous.Earlier), previous.PointInfo) {
		if info.Number > 0 && info.Number >= backup.Oldest && info.Number < p.Number {
			p.Earlier = append(p.Earlier, info)
		}
	}
	if err := t.writeCatalog(p, previous); err != nil {
		return err
	}
	t.done.Stored = p.Stored
	return t.save(t.root.PointKey(p.Number), p)
}

// packedCuts reads the indexes of the point's packs.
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
		for i := range index.Footer.Cuts {
			packed := &index.Footer.Cuts[i]
			c := &object.PointCut{Cut: packed.Cut, Pack: pack}
			for _, run := range packed.Runs {
				for _, chunk := range run.Chunks {
					c.Bytes += chunk.Bytes
				}
			}
			if was := previous.Cut(c.Stream); was != nil && c.Previous != (tier.Pack{}) &&
				was.Pointer.End == c.Pointer.End {
				c.Bytes += was.Bytes
			}
			if other := cuts[c.Stream]; other == nil || other.Epoch < c.Epoch {
				cuts[c.Stream] = c
			}
		}
	}
	return cuts, nil
}

// earliestPack returns the earliest point whose pack a cut needs, or none if it needs no pack.
func earliestPack(c *object.PointCut, none int64) int64 {
	earliest := none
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

// writeCatalog gives a point its catalog. It uses that of the previous point if it is the same and still exists.
func (t *task) writeCatalog(p, previous *object.Point) error {
	catalog, err := points.NewCatalog(t.job.Image, t.job.Streams)
	if err != nil {
		return fmt.Errorf("cannot encode the catalog of restore point %d: %w", p.Number, err)
	}
	if p.Catalog = sha256.Sum256(object.Encode(catalog)); p.Catalog == previous.Catalog {
		p.Catalogs = previous.Catalogs
		if usable, err := t.current(t.root.CatalogKey(p.CatalogRef())); usable || err != nil {
			return err
		}
	}
	p.Catalogs = p.Number
	return t.save(t.root.CatalogKey(p.CatalogRef()), catalog)
}

// current reports whether a catalog exists and is encrypted as a new one would be. Otherwise it would keep a retired
// key in use, or stay unencrypted, for as long as the metadata does not change.
func (t *task) current(key string) (bool, error) {
	data, err := t.Store.Get(t.ctx, key, 0, object.HeaderSize, nil)
	if err != nil {
		return false, ignoreNotFound(err)
	}
	header, err := object.ParseHeader(data, object.KindCatalog)
	return err == nil && t.Keys.Current(&header), nil
}
