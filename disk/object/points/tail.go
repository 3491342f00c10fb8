package points

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// run is a range of consecutive offsets in one object of a pack.
type run struct {
	object.Range
	*file
	chunks []object.Chunk
}

// tail describes the last offsets of a partition, which are stored in packs.
type tail struct {
	start   record.Offset // the lower offsets are in segment objects
	runs    []run         // ascending; they may overlap
	packs   []*file       // the packs that store their runs in separate parts
	markers []object.Marker
	holes   []Loss            // the offsets whose runs and markers are unknown; none unless the point is salvaged
	oldest  record.UnixMillis // see resolvedLink.oldest
}

// ObjectsEnd returns the offset at which the partition's segment objects end. Later batches are stored in packs.
func (p *Partition) ObjectsEnd() record.Offset { return objectsEnd(&p.Pointer, p.LogStart, p.End) }

func objectsEnd(pointer *tier.Pointer, logStart, end record.Offset) record.Offset {
	if pointer.Manifest == (tier.Name{}) {
		return logStart
	}
	return max(logStart, min(pointer.End, end))
}

// newestPack returns the pack that has the last batches of a cut.
func newestPack(c *object.PointCut) tier.Pack {
	if c.From >= c.End {
		return c.Previous
	}
	return c.Pack
}

// tail follows the chain of packs back to the end of the segment objects.
func (p *Point) tail(ctx context.Context, c *object.PointCut) (*tail, error) {
	t := &tail{start: objectsEnd(&c.Pointer, c.LogStart, c.End), oldest: record.NoTimestamp}
	pack, end := newestPack(c), c.End
	if end <= t.start {
		return t, nil
	}
	head, err := p.head(ctx, c.Pack, c.Stream, pack.Point)
	for at := head.Link; err == nil && end > t.start; {
		var l resolvedLink
		if l, err = p.checkedLink(ctx, pack, c, at, object.Range{From: t.start, To: end}); err == nil {
			t.add(l, end)
			pack, at, end = l.Previous, l.Before, min(end, l.From)
		} else if p.salvage && IsDamaged(err) {
			hole := Loss{object.Range{To: end}, err}
			pack, hole.From, err = p.packBefore(ctx, pack, c)
			hole.From = min(max(hole.From, t.start), end)
			t.holes, at, end = append(t.holes, hole), object.Span{}, hole.From
		} else {
			err = fmt.Errorf("cannot read offsets %d to %d: %w", t.start, end-1, err)
		}
	}
	slices.Reverse(t.runs)
	return t, err
}

// checkedLink returns a partition's link in a pack. It fails unless the link reaches the end of the wanted range.
func (p *Point) checkedLink(ctx context.Context, pack tier.Pack, c *object.PointCut, at object.Span,
	wanted object.Range) (resolvedLink, error) {
	if pack == (tier.Pack{}) {
		return resolvedLink{}, &object.Missing{Key: "their pack", Err: object.ErrNotFound}
	}
	l, err := p.link(ctx, pack, c.Stream, at)
	if err == nil && (l.To < wanted.To || l.Previous.Point >= pack.Point ||
		slices.ContainsFunc(l.Runs, func(r object.Run) bool { return r.Part >= len(l.files) })) {
		err = &object.Missing{Key: p.Root.PackKey(pack), Err: object.Corrupt("it lacks these offsets")}
	}
	return l, err
}

// add adds the offsets of a link that are below end.
func (t *tail) add(l resolvedLink, end record.Offset) {
	for _, r := range slices.Backward(l.Runs) {
		if r.To > t.start && r.From < end {
			t.runs = append(t.runs, run{r.Range, &l.files[r.Part], r.Chunks})
		}
	}
	if len(l.files) > 1 {
		t.packs = append(t.packs, &l.files[0])
	}
	if t.markers = append(t.markers, l.Markers...); l.oldest >= 0 && (t.oldest < 0 || l.oldest < t.oldest) {
		t.oldest = l.oldest
	}
}

// packBefore finds the pack that precedes a lost pack in a chain, and the offset at which its batches end. The offset
// is 0 if there is no such pack. One leader writes a whole chain, so all packs of that broker with the same leader
// epoch have the same records, even if their restore point was abandoned.
func (p *Point) packBefore(ctx context.Context, lost tier.Pack, c *object.PointCut) (tier.Pack, record.Offset, error) {
	l, err := p.listing(ctx)
	if err != nil {
		return tier.Pack{}, 0, err
	}
	for _, pack := range slices.Backward(l.packs) {
		if pack.Broker != lost.Broker || pack.Point >= lost.Point || pack.Point < c.Since {
			continue
		}
		index, err := p.reader.Bucket.Pack(ctx, p.Root.PackKey(pack))
		if IsDamaged(err) {
			continue
		} else if err != nil {
			return tier.Pack{}, 0, err
		}
		if cut := index.Footer.Cut(c.Stream); cut != nil && cut.Epoch == c.Epoch && cut.Previous.Point < pack.Point {
			return newestPack(&object.PointCut{Cut: cut.Cut, Pack: pack}), cut.End, nil
		}
	}
	return tier.Pack{}, 0, nil
}

func compareMarkers(a, b object.Marker) int {
	return cmp.Or(cmp.Compare(a.Producer, b.Producer), cmp.Compare(a.Offset, b.Offset))
}
