package points

import (
	"context"
	"errors"
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// Verify checks that the catalog is readable, and that every object which the partitions need exists with the right
// size. It does not verify their content. The error names everything that is missing, one per line.
func (p *Point) Verify(ctx context.Context, streams []stream.ID) error {
	v := verifier{Point: p, parts: map[string]error{}}
	if _, err := p.Catalog(ctx); !v.note(err) {
		return err
	}
	for _, id := range streams {
		v.id, v.listed, v.sizes = id, map[string]bool{}, map[string]int64{}
		if err := p.describe(id, v.partition(ctx)); !v.note(err) {
			return err
		}
	}
	return errors.Join(v.problems...)
}

type verifier struct {
	*Point
	problems []error
	parts    map[string]error // the results for the objects of packs, by key

	id     stream.ID
	listed map[string]bool // by folder
	sizes  map[string]int64
}

// note records a missing object. It returns false for any other error, which ends the verification.
func (v *verifier) note(err error) bool {
	if object.IsMissing(err) {
		v.problems = append(v.problems, err)
	}
	return err == nil || object.IsMissing(err)
}

func (v *verifier) partition(ctx context.Context) error {
	c, err := v.cut(v.id)
	if err != nil {
		return err
	}
	if err := v.segments(ctx, c); !v.note(v.describe(v.id, err)) {
		return err
	}
	t, err := v.tail(ctx, c)
	if err != nil {
		return err
	}
	for i := range t.runs {
		if err := v.run(ctx, &t.runs[i]); !v.note(v.describe(v.id, err)) {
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
				if err := v.segment(ctx, index, e); !v.note(v.describe(v.id, err)) {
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
		v.note(v.describe(v.id, &object.Missing{Key: "their segment object", Lost: object.Range{From: from, To: to},
			Err: object.ErrNotFound}))
	}
}

// segment checks one object. A listing may be stale, so only a GET shows that the object is missing. An object that an
// audit has found damaged is read whole, because it may have been put back since.
func (v *verifier) segment(ctx context.Context, index *object.Index, e *object.Entry) error {
	place := index.Partition.At(e.Source)
	if folder := place.Folder(); !v.listed[folder] {
		v.listed[folder] = true
		if err := index.Bucket.Each(ctx, folder, false, func(info object.Info) (bool, error) {
			v.sizes[info.Key] = info.Size
			return true, nil
		}); err != nil {
			return err
		}
	}
	damaged := index.Intact(e.Range()) != nil
	if !damaged && v.sizes[place.Key(e.Name())] == e.Size {
		return nil
	}
	return index.Bucket.Check(ctx, index.Partition, e, damaged)
}

// run checks that an object of a pack has its last byte.
func (v *verifier) run(ctx context.Context, r *run) error {
	err, checked := v.parts[r.key]
	if !checked {
		var last []byte
		if last, err = v.reader.Bucket.Store.Get(ctx, r.key, r.size-1, 2, nil); err == nil && len(last) != 1 {
			err = object.Corrupt(fmt.Sprintf("its size is not %d bytes", r.size))
		}
		v.parts[r.key] = err
	}
	var corrupt object.Corrupt
	if errors.Is(err, object.ErrNotFound) || errors.As(err, &corrupt) {
		return &object.Missing{Key: r.key, Lost: r.Range, Err: err}
	}
	return err
}
