package points

import (
	"cmp"
	"context"
	"path"
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// Segments lists the segment objects of a partition that could be found.
type Segments struct {
	Entries []object.Entry      // ascending. Their objects may be damaged too
	Epochs  []stream.EpochStart // none if the manifest is lost
	gaps    []Loss              // the offsets of lost manifests and pages
}

// Segments lists a partition's segment objects. It replaces a damaged manifest or page with the objects that a listing
// finds.
func (p *Point) Segments(ctx context.Context, id stream.ID) (*Segments, error) {
	c, err := p.cut(id)
	if err != nil {
		return nil, err
	}
	s, place := new(Segments), p.Root.Partition(id)
	manifest, err := p.reader.Bucket.Index(ctx, place, &c.Pointer)
	if IsDamaged(err) {
		return s, p.recoverEntries(ctx, s, c, object.Origin{}, Loss{object.Range{From: c.LogStart, To: c.Pointer.End},
			err})
	} else if err != nil {
		return nil, err
	}
	for i := range manifest.Pages {
		ref := &manifest.Pages[i]
		entries, err := manifest.Page(ctx, ref)
		if s.Entries = append(s.Entries, entries...); IsDamaged(err) {
			err = p.recoverEntries(ctx, s, c, ref.Source, Loss{object.Range{From: ref.Base, To: ref.End}, err})
		}
		if err != nil {
			return nil, err
		}
	}
	if s.Entries = append(s.Entries, manifest.Entries...); manifest.End == objectsEnd(&c.Pointer, c.LogStart, c.End) {
		s.Epochs = manifest.Epochs
	}
	return s, nil
}

// LacksManifest reports whether a salvage of the partition relies on a listing, because its manifest or one of the
// manifest's pages is damaged. A listing can return an object that compaction had replaced.
func (p *Point) LacksManifest(ctx context.Context, id stream.ID) (bool, error) {
	c, err := p.cut(id)
	if err != nil || c.LogStart >= objectsEnd(&c.Pointer, c.LogStart, c.End) {
		return false, ignoreDamage(err)
	}
	manifest, err := p.reader.Bucket.Index(ctx, p.Root.Partition(id), &c.Pointer)
	for i := 0; err == nil && i < len(manifest.Pages); i++ {
		_, err = manifest.Page(ctx, &manifest.Pages[i])
	}
	return IsDamaged(err), ignoreDamage(err)
}

// recoverEntries lists the objects of source, and appends those that fall into a gap. It ignores objects that were
// uploaded after the cut, because compaction may have removed records from them. If objects overlap, it prefers the
// latest upload. If an earlier leader stored different records at those offsets, that leader's later objects may also
// belong to another history, so recoverEntries does not use them.
func (p *Point) recoverEntries(ctx context.Context, s *Segments, c *object.PointCut, source object.Origin,
	gap Loss) error {
	var found []candidate
	place, bucket := p.Root.Partition(c.Stream).At(source), p.reader.Bucket
	err := bucket.Each(ctx, place.Folder(), false, func(info object.Info) (bool, error) {
		name, ok := object.ParseName(path.Base(info.Key))
		if base := record.Offset(name.Number); !ok || name.Kind != object.KindSegment || base >= gap.To ||
			base < gap.From && gap.From > c.LogStart {
			return true, nil
		}
		o, err := probeFooter(ctx, bucket, info.Key)
		if err != nil {
			return true, ignoreDamage(err)
		}
		f := o.Footer
		x := candidate{f.Entry(name, o.Envelope.Header.Tail(), o.Size), f.Sequence, f}
		if x.Source, x.Restored = source, source.Borrowed() || f.Stream.Topic != place.Topic; x.Restored &&
			!source.Borrowed() {
			x.sequence = 0 // a copy has the sequence number of its source
		}
		if x.Name() == name && f.Stream.Partition == place.Index && f.End > gap.From && f.End <= gap.To &&
			(source.Borrowed() || x.sequence <= c.Pointer.Sequence && x.Epoch <= c.Epoch) {
			found = append(found, x)
		}
		return true, nil
	})
	slices.SortStableFunc(found, func(x, y candidate) int {
		return cmp.Or(cmp.Compare(y.Epoch, x.Epoch), cmp.Compare(y.sequence, x.sequence), cmp.Compare(x.Base, y.Base))
	})
	var replaced []candidate
	for i, x := range found {
		if slices.ContainsFunc(found[:i], x.differsFrom) {
			replaced = append(replaced, x)
		}
	}
	for _, x := range found {
		diverged := slices.ContainsFunc(replaced, func(y candidate) bool {
			return x.Epoch == y.Epoch && x.Base >= y.Base
		})
		if i := s.indexAfter(x.Base); !diverged && (i == len(s.Entries) || s.Entries[i].Base >= x.End) {
			s.Entries = slices.Insert(s.Entries, i, x.Entry)
		}
	}
	s.gaps = append(s.gaps, gap)
	return err
}

// probeAttempts limits the reads of one footer. A recovery reads the footers of all objects and cannot resume, so it
// would never finish for a large partition if one failed request could end it.
const probeAttempts = 3

func probeFooter(ctx context.Context, b *object.Bucket, key string) (o *object.Opened[object.Footer], err error) {
	for range probeAttempts {
		if o, err = object.Probe[object.Footer](ctx, b, key); err == nil || IsDamaged(err) || ctx.Err() != nil {
			break
		}
	}
	return o, err
}

// candidate is an object that a listing has found.
type candidate struct {
	object.Entry
	sequence int64
	footer   *object.Footer
}

// differsFrom reports whether the footers show that a later leader has stored other batches at the same offsets.
func (x candidate) differsFrom(later candidate) bool {
	at := max(x.Base, later.Base)
	if later.Epoch <= x.Epoch || at >= min(x.End, later.End) {
		return false
	}
	if x.Range() == later.Range() && x.Bytes != later.Bytes {
		return true
	}
	ours, theirs := stream.NewEpochs(x.footer.Epochs), stream.NewEpochs(later.footer.Epochs)
	at = min(x.End, later.End) - 1
	return ours.At(at) != theirs.At(at) || slices.ContainsFunc(x.footer.Chunks, func(c object.Chunk) bool {
		i := object.FindChunk(later.footer.Chunks, c.Base)
		return i < len(later.footer.Chunks) && later.footer.Chunks[i].Base == c.Base &&
			later.footer.Chunks[i].Next == c.Next && later.footer.Chunks[i].CRC != c.CRC
	})
}

func ignoreDamage(err error) error {
	if IsDamaged(err) {
		return nil
	}
	return err
}

// indexAfter returns the index of the first entry that ends after an offset.
func (s *Segments) indexAfter(offset record.Offset) int {
	return sort.Search(len(s.Entries), func(i int) bool { return s.Entries[i].End > offset })
}

// find returns the entry that contains an offset. If there is none, it returns an error with the cause, and the base
// offset of the next entry, limited to end.
func (s *Segments) find(offset, end record.Offset) (*object.Entry, record.Offset, error) {
	if i := s.indexAfter(offset); i < len(s.Entries) && s.Entries[i].Base <= offset {
		return &s.Entries[i], s.Entries[i].End, nil
	} else if i < len(s.Entries) {
		end = min(end, s.Entries[i].Base)
	}
	for _, gap := range s.gaps {
		if gap.From <= offset && offset < gap.To {
			return nil, end, gap.Err
		}
	}
	return nil, end, &object.Missing{Key: "their segment object", Lost: object.Range{From: offset, To: end},
		Err: object.ErrNotFound}
}

// segmentAt returns the object that holds an offset. After an error, the offsets up to end are unreadable.
func (p *Point) segmentAt(ctx context.Context, c *object.PointCut, pl *readPlan,
	offset record.Offset) (entry *object.Entry,
	o *object.Opened[object.Footer], end record.Offset, err error) {
	bucket, place := p.reader.Bucket, p.Root.Partition(c.Stream)
	if pl.segments != nil {
		entry, end, err = pl.segments.find(offset, pl.start)
	} else {
		var manifest *object.Index
		if manifest, err = bucket.Index(ctx, place, &c.Pointer); err == nil {
			entry, err = manifest.Find(ctx, offset)
		}
	}
	if err == nil {
		o, err = bucket.Segment(ctx, place, entry)
	}
	return entry, o, end, err
}
