package points

import (
	"context"
	"errors"
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// Verify checks that the catalog is readable, and that every object which the partitions need exists with the right
// size and has a key that the reader knows. It does not read the batches. The error names every damaged object, one per
// line, and IsDamaged is true for it.
func (p *Point) Verify(ctx context.Context, streams []stream.ID) error {
	v := verifier{Point: p, parts: map[string]error{}, chains: map[tier.Pack]*chain{}}
	if _, err := p.Catalog(ctx); !v.recordDamage(err) {
		return err
	}
	for _, id := range streams {
		v.id, v.listed, v.sizes = id, map[string]bool{}, map[string]int64{}
		if err := p.wrapError(id, v.partition(ctx)); !v.recordDamage(err) {
			return err
		}
	}
	return errors.Join(v.problems...)
}

type verifier struct {
	*Point
	problems []error
	parts    map[string]error     // the results for the objects of packs, by key
	chains   map[tier.Pack]*chain // by their newest pack

	id     stream.ID
	listed map[string]bool // by directory
	sizes  map[string]int64
}

// recordDamage records the error for a damaged object. It returns false for any other error, which ends the
// verification.
func (v *verifier) recordDamage(err error) bool {
	if IsDamaged(err) {
		v.problems = append(v.problems, err)
	}
	return err == nil || IsDamaged(err)
}

func (v *verifier) partition(ctx context.Context) error {
	c, err := v.cut(v.id)
	if err != nil {
		return err
	}
	if err := v.segments(ctx, c); !v.recordDamage(v.wrapError(v.id, err)) {
		return err
	}
	if intact, err := v.packsIntact(ctx, c); intact || err != nil {
		return err
	}
	t, err := v.tail(ctx, c)
	if err != nil {
		return err
	}
	for _, f := range t.packs {
		t.runs = append(t.runs, run{file: f})
	}
	for i := range t.runs {
		if err := v.checkFileSize(ctx, t.runs[i].file, t.runs[i].Range); !v.recordDamage(v.wrapError(v.id, err)) {
			return err
		}
	}
	return nil
}

func (v *verifier) segments(ctx context.Context, c *object.PointCut) error {
	end := objectsEnd(&c.Pointer, c.LogStart, c.End)
	if c.LogStart >= end {
		return nil
	}
	index, err := v.reader.Bucket.Index(ctx, v.Root.Partition(v.id), &c.Pointer)
	if err != nil {
		return err
	}
	for at := c.LogStart; at < end; {
		entries, err := index.From(ctx, at)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			v.gap(at, end)
			break
		}
		for i := 0; i < len(entries) && at < end; i++ {
			e := &entries[i]
			if v.gap(at, min(e.Base, end)); e.Base < end {
				if err := v.segment(ctx, index, e); !v.recordDamage(v.wrapError(v.id, err)) {
					return err
				}
			}
			at = e.End
		}
	}
	return nil
}

func (v *verifier) gap(from, to record.Offset) {
	if from < to {
		v.recordDamage(v.wrapError(v.id,
			&object.Missing{Key: "their segment object", Lost: object.Range{From: from, To: to},
				Err: object.ErrNotFound}))
	}
}

// segment checks one object. A listing may be stale, so segment confirms with a GET request that the object is missing.
// It reads the whole object if an audit has marked it as damaged, because the operator may have restored it since.
func (v *verifier) segment(ctx context.Context, index *object.Index, e *object.Entry) error {
	place := index.Partition.At(e.Source)
	if dir := place.Folder(); !v.listed[dir] {
		v.listed[dir] = true
		if err := index.Bucket.Each(ctx, dir, false, func(info object.Info) (bool, error) {
			v.sizes[info.Key] = info.Size
			return true, nil
		}); err != nil {
			return err
		}
	}
	damaged := index.Intact(e.Range()) != nil
	if !damaged && v.sizes[place.Key(e.Name())] == e.Size {
		_, err := index.Bucket.Header(ctx, place.Key(e.Name()), object.KindSegment, e.Range())
		if !object.IsMissing(err) { // a restore needs only the header's copy in the tail
			return err
		}
	}
	return index.Bucket.Check(ctx, index.Partition, e, damaged)
}

// chain tracks the progress of checking one broker's packs, newest first.
type chain struct {
	intactFrom int64     // the packs of this and all later restore points are intact
	next       tier.Pack // zero if the chain has ended, or is broken
}

// packsIntact reports whether all of the leader's packs are intact, starting with the first one that a cut depends on.
// The check takes a few small requests per pack, regardless of the number of partitions.
func (v *verifier) packsIntact(ctx context.Context, c *object.PointCut) (bool, error) {
	if objectsEnd(&c.Pointer, c.LogStart, c.End) >= c.End {
		return true, nil
	}
	x := v.chains[c.Pack]
	if x == nil {
		x = &chain{intactFrom: c.Pack.Point + 1, next: c.Pack}
		v.chains[c.Pack] = x
	}
	for x.intactFrom > c.Since && x.next != (tier.Pack{}) {
		k, err := v.pack(ctx, x.next)
		for i := 0; err == nil && i < len(k.files); i++ {
			err = v.checkFileSize(ctx, &k.files[i], object.Range{})
		}
		if x.next = (tier.Pack{}); err != nil || k.summary == nil {
			return false, ignoreDamage(err)
		}
		if x.intactFrom = k.name.Point; k.summary.Previous.Point < x.intactFrom {
			x.next = k.summary.Previous
		}
	}
	return x.intactFrom <= c.Since && newestPack(c) != tier.Pack{}, nil
}

// checkFileSize checks the size of an object of a pack by reading its last byte.
func (v *verifier) checkFileSize(ctx context.Context, f *file, offsets object.Range) error {
	err, checked := v.parts[f.key]
	if !checked {
		var last []byte
		if last, err = v.reader.Bucket.Store.Get(ctx, f.key, f.size-1, 2, nil); err == nil && len(last) != 1 {
			err = object.Corrupt(fmt.Sprintf("its size is not %d bytes", f.size))
		}
		v.parts[f.key] = err
	}
	var corrupt object.Corrupt
	if errors.Is(err, object.ErrNotFound) || errors.As(err, &corrupt) {
		return &object.Missing{Key: f.key, Lost: offsets, Err: err}
	}
	return err
}
