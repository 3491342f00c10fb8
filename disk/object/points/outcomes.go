package points

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/disk/object"
	"odradek/disk/segment/formats"
)

// plan is what reading a partition needs, apart from its manifest.
//
// The footers tell how the transactions ended whose markers lie below settled. For the others, the plan has all
// markers from there to the cut.
type plan struct {
	*tail
	settled record.Offset
	open    map[record.ProducerID]record.Offset // the first offsets of the transactions that are open at settled
}

// plan returns the plan of a partition, from the cache if possible.
func (p *Point) plan(ctx context.Context, c *object.PointCut) (*plan, error) {
	const runBytes, markerBytes = 300, 32
	cache, key := p.reader.Bucket.Cache, fmt.Sprintf("%s#%s", p.Root.PointKey(p.Number), c.Stream.Append(nil))
	if cached, ok := cache.Get(key).(*plan); ok {
		return cached, nil
	}
	t, err := p.tail(ctx, c)
	if err != nil {
		return nil, err
	}
	pl := &plan{tail: t, settled: t.start, open: map[record.ProducerID]record.Offset{}}
	if t.start > c.LogStart {
		if err := p.settle(ctx, c, pl); err != nil {
			return nil, err
		}
	}
	pl.markers = slices.DeleteFunc(pl.markers, func(m object.Marker) bool { return m.Offset >= c.End })
	slices.SortFunc(pl.markers, compareMarkers)
	cache.Put(key, pl, int64(len(t.runs)*runBytes+(len(t.markers)+len(pl.open))*markerBytes))
	return pl, nil
}

// settle finds the transactions that are open at the end of the last segment object that lies wholly below the cut.
func (p *Point) settle(ctx context.Context, c *object.PointCut, pl *plan) error {
	index, err := p.reader.Bucket.Index(ctx, p.Root.Partition(c.Stream), &c.Pointer)
	if err != nil {
		return err
	}
	if c.Pointer.End <= c.End {
		// The leader had durable markers below the cut for all these objects. If an unclean election has removed one
		// since, only the footer still has the right outcome.
		return nil
	}
	entry, o, err := segmentAt(ctx, index, pl.start-1)
	if err == nil && entry.End > c.End {
		pl.settled = entry.Base
		if err = pl.addMarkers(ctx, index.Bucket, o); err != nil || pl.settled <= c.LogStart {
			return err
		}
		entry, o, err = segmentAt(ctx, index, pl.settled-1)
	}
	if err != nil || entry.Restored {
		return err
	}
	producers, err := formats.ParseSnapshot(o.Footer.Producers)
	if err != nil {
		return &object.Missing{Key: o.Key, Lost: entry.Range(), Err: err}
	}
	for i := range producers {
		if e := &producers[i]; e.Open {
			pl.open[e.ID] = e.TxnFirst
		}
	}
	return nil
}

func segmentAt(ctx context.Context, index *object.Index, offset record.Offset) (*object.Entry,
	*object.Opened[object.Footer], error) {
	entry, err := index.Find(ctx, offset)
	if err != nil {
		return nil, nil, err
	}
	o, err := index.Bucket.Segment(ctx, index.Partition, entry)
	return entry, o, err
}

// addMarkers reads the markers of a segment object.
func (pl *plan) addMarkers(ctx context.Context, b *object.Bucket, o *object.Opened[object.Footer]) (err error) {
	var data []byte
	for i := range o.Footer.Chunks {
		lost := object.Range{From: o.Footer.Base, To: o.Footer.End}
		if data, err = b.Chunk(ctx, o.Key, o.Envelope, &o.Footer.Chunks[i], lost, data); err != nil {
			return err
		}
		for it := record.StoredBatches(data); it.Next(); {
			if m, ok := object.MarkerOf(&it.Batch); ok {
				pl.markers = append(pl.markers, m)
			}
		}
	}
	return nil
}

// committedInTail returns the outcome of a transaction that has no marker below settled.
func (pl *plan) committedInTail(b *record.Batch, decided []record.ProducerID) bool {
	i, _ := slices.BinarySearchFunc(pl.markers, object.Marker{Producer: b.ProducerID, Offset: b.NextOffset()},
		compareMarkers)
	if i < len(pl.markers) && pl.markers[i].Producer == b.ProducerID {
		return pl.markers[i].Commit
	}
	return slices.Contains(decided, b.ProducerID)
}

// outcomes returns a function that reports whether a transactional batch in a chunk of a segment object is committed.
func (pl *plan) outcomes(e *object.Entry, f *object.Footer, c *object.Chunk,
	decided []record.ProducerID) func(*record.Batch) bool {
	aborted := map[record.ProducerID][]object.Range{}
	for _, a := range f.AbortedIn(c) {
		aborted[a.Producer] = append(aborted[a.Producer], object.Range{From: a.First, To: a.Last})
	}
	return func(b *record.Batch) bool {
		first, open := pl.open[b.ProducerID]
		if !e.Restored && (e.Base >= pl.settled || open && first <= b.LastOffset()) {
			return pl.committedInTail(b, decided)
		}
		return !slices.ContainsFunc(aborted[b.ProducerID], func(r object.Range) bool {
			return r.From <= b.LastOffset() && b.BaseOffset < r.To
		})
	}
}
