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

// run is consecutive offsets in one object of a pack.
type run struct {
	object.Range
	key    string
	size   int64 // of the object
	header object.Header
	chunks []object.Chunk
}

// tail is the offsets of a partition that packs hold.
type tail struct {
	start   record.Offset // the lower offsets are in segment objects
	runs    []run         // ascending; they may overlap
	markers []object.Marker
}

// ObjectsEnd returns the offset from which on the partition's batches are in packs, and not in segment objects.
func (p *Partition) ObjectsEnd() record.Offset { return objectsEnd(&p.Pointer, p.LogStart, p.End) }

func objectsEnd(pointer *tier.Pointer, logStart, end record.Offset) record.Offset {
	if pointer.Manifest == (tier.Name{}) {
		return logStart
	}
	return max(logStart, min(pointer.End, end))
}

// tail follows the chain of packs back to the end of the segment objects.
func (p *Point) tail(ctx context.Context, c *object.PointCut) (*tail, error) {
	t := &tail{start: objectsEnd(&c.Pointer, c.LogStart, c.End)}
	pack, end := c.Pack, c.End
	if c.From >= c.End {
		pack = c.Previous
	}
	for end > t.start {
		lost := object.Range{From: t.start, To: end}
		if pack == (tier.Pack{}) {
			return nil, &object.Missing{Key: "their pack", Lost: lost, Err: object.ErrNotFound}
		}
		index, err := p.reader.Bucket.Pack(ctx, p.Root.PackKey(pack))
		if err != nil {
			return nil, fmt.Errorf("cannot read offsets %d to %d: %w", lost.From, lost.To-1, err)
		}
		cut := index.Footer.Cut(c.Stream)
		if cut == nil || cut.End < end || cut.Previous.Point >= pack.Point {
			return nil, &object.Missing{Key: index.Key, Lost: lost, Err: object.Corrupt("it lacks these offsets")}
		}
		for _, r := range slices.Backward(cut.Runs) {
			next := run{r.Range, index.Key, index.Size, index.Envelope.Header, r.Chunks}
			if r.Part > 0 {
				part := &index.Footer.Parts[r.Part-1]
				next.key, next.size, next.header = p.Root.PartKey(pack, part.ID), part.Size, part.Header
			}
			if r.To > t.start && r.From < end {
				t.runs = append(t.runs, next)
			}
		}
		t.markers = append(t.markers, cut.Markers...)
		pack, end = cut.Previous, min(end, cut.From)
	}
	slices.Reverse(t.runs)
	return t, nil
}

func compareMarkers(a, b object.Marker) int {
	return cmp.Or(cmp.Compare(a.Producer, b.Producer), cmp.Compare(a.Offset, b.Offset))
}
