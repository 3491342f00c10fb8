package jobs

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/points"
)

// copiesPerJob limits the work that is lost when a TierCopy fails.
const copiesPerJob = 16

func newSourceCache(parallel bool) *object.Cache {
	c := object.NewCache(points.CacheBytes)
	c.Parallel = parallel
	return c
}

// ForgetSources frees the memory that restores have used.
func (r *Runner) ForgetSources() { r.sources.Clear() }

func (t *task) points(prefix string) *points.Reader {
	return &points.Reader{Bucket: t.bucket, Prefix: prefix, Decompress: t.decompress}
}

// openSource opens the restore point that the job restores from, and returns the partition's ID in that restore point.
func (t *task) openSource() (*points.Point, stream.ID, error) {
	s := &t.job.Restore.Source
	reader := t.points(s.Prefix)
	reader.Cache, reader.Limits = t.sources, t.Limits
	defer t.sources.Lock(object.Root{Prefix: s.Prefix, Store: s.Store}.PointKey(s.Point))()
	p, err := reader.Open(t.ctx, s.Store, s.Point)
	if err == nil && t.job.Restore.Salvage {
		p = p.ForSalvage()
	}
	return p, stream.ID{Topic: s.Topic, Partition: t.job.Stream.Partition}, err
}

func (t *task) restore() error {
	p, id, err := t.openSource()
	if err != nil {
		return err
	}
	r := t.job.Restore
	piece, err := p.ReadIntact(t.ctx, id, t.job.Offset,
		points.Salvage{Committed: r.Committed, Skip: points.AcceptedLosses(r, id.Partition)})
	if err != nil {
		return err
	}
	t.result.Batches = piece.Batches
	return p.UnacceptedLoss(id, piece.Lost)
}

// adopt writes a manifest that borrows (references without copying) the objects of the restore source. It borrows the
// source's manifest pages too, so its cost does not grow with the size of the partition.
func (t *task) adopt() error {
	p, id, err := t.openSource()
	if err != nil {
		return err
	}
	cut, ok := p.Partition(id)
	if !ok || cut.Pointer.End > cut.End {
		return &object.Missing{Err: object.ErrNotFound, Key: fmt.Sprintf(
			"a cut at or after the tier end for partition %d in %s", id.Partition, p.Root.PointKey(p.Number))}
	}
	if t.job.Restore.Salvage {
		return t.adoptDamaged(p, id, &cut)
	}
	place := p.Root.Partition(id)
	source, err := t.bucket.Index(t.ctx, place, &cut.Pointer)
	if err != nil {
		return err
	}
	e, err := t.edit()
	if err == nil {
		err = e.dropAll()
	}
	if err != nil {
		return err
	}
	for _, ref := range source.Pages {
		if !ref.Source.Borrowed() {
			ref.Source = place.Origin
		}
		ref.Borrowed = ref.Bytes
		e.pages = append(e.pages, page{ref: ref})
	}
	e.entries, e.damaged = object.Borrow(source.Entries, place.Origin), slices.Clone(source.Damaged)
	end := cut.ObjectsEnd()
	e.pointer.Tiered, e.pointer.LogStart, e.pointer.End, e.pointer.LastEpoch = true, cut.LogStart, end, record.NoEpoch
	if e.epochs = (stream.Epochs{}); source.End == end {
		e.epochs = stream.NewEpochs(source.Epochs)
	}
	e.damaged = append(e.damaged, object.Range{From: cut.LogStart, To: cut.Pointer.LogStart}) // normally empty
	return e.commit()
}

func (t *task) copyBorrowed() error {
	e, err := t.edit()
	if err != nil {
		return err
	}
	if err := e.dropDeleted(); err != nil {
		return err
	}
	entries := &e.entries
	i := slices.IndexFunc(e.pages, func(p page) bool { return p.borrows() })
	if i >= 0 {
		p := &e.pages[i]
		if err := e.load(p); err != nil {
			return err
		}
		p.entries, p.changed, entries = slices.Clone(p.entries), true, &p.entries
	}
	if err := e.copyEntries(entries); err != nil {
		return err
	}
	if i >= 0 && len(*entries) == 0 {
		e.supersede(e.pages[i].ref.Name, e.pages[i].ref.Source)
		e.pages = slices.Delete(e.pages, i, i+1)
	}
	return e.commit()
}

func (p *page) borrows() bool {
	if p.entries == nil {
		return p.ref.Borrowed > 0
	}
	return object.Summarize(p.entries).Borrowed > 0
}

// copyEntries replaces the first borrowed objects in entries with copies. If the source has lost an object, copyEntries
// drops its entry and leaves a gap, but only after an audit has marked the object as damaged.
func (e *edit) copyEntries(entries *[]object.Entry) error {
	for copied := 0; copied < max(2, e.Limits.Of(copiesPerJob)); copied++ {
		i := slices.IndexFunc(*entries, func(x object.Entry) bool { return x.Source.Borrowed() })
		if i < 0 {
			break
		}
		own := (*entries)[i]
		from := e.partition.At(own.Source).Key(own.Name())
		own.Source, own.Epoch, own.Random = object.Origin{}, e.job.Epoch, e.random(0)
		switch err := e.Store.Copy(e.ctx, from, e.partition.Key(own.Name())); {
		case err == nil:
			(*entries)[i], e.result.Bytes = own, e.result.Bytes+own.Bytes
		case !errors.Is(err, object.ErrNotFound):
			return err
		case e.old.Intact(own.Range()) != nil:
			*entries = slices.Delete(*entries, i, i+1)
		case copied > 0:
			return nil
		default:
			return &object.Missing{Key: from, Lost: own.Range(), Err: err}
		}
	}
	return nil
}
