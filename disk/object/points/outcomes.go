package points

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/disk/object"
	"odradek/disk/segment/formats"
)

// readPlan holds the information, other than the manifest, that is needed to read a partition. For transactions whose
// markers are below settledBelow, the segment footers record the outcome. For the other transactions, the plan holds
// all markers from settledBelow to the cut.
type readPlan struct {
	*tail
	segments     *Segments // nil unless the point is salvaged
	settledBelow record.Offset
	// The first offsets of the transactions that are open at settledBelow.
	openTxns map[record.ProducerID]record.Offset
}

func (p *Point) planKey(c *object.PointCut) string {
	return fmt.Sprintf("%s#%s#%t", p.Root.PointKey(p.Number), c.Stream.Append(nil), p.salvage)
}

// plan returns the plan of a partition, from the cache if possible.
func (p *Point) plan(ctx context.Context, c *object.PointCut) (*readPlan, error) {
	const runBytes, markerBytes, entryBytes = 100, 32, 150
	return cached(p.reader, p.planKey(c), func() (*readPlan, int, error) {
		t, err := p.tail(ctx, c)
		if err != nil {
			return nil, 0, err
		}
		pl := &readPlan{tail: t, settledBelow: t.start, openTxns: map[record.ProducerID]record.Offset{}}
		size := len(t.runs) * runBytes
		if t.start > c.LogStart && p.salvage {
			if pl.segments, err = p.Segments(ctx, c.Stream); err != nil {
				return nil, 0, err
			}
			size += len(pl.segments.Entries) * entryBytes
		}
		// If the open transactions cannot be determined, the footers decide all outcomes below settledBelow.
		if t.start > c.LogStart {
			if err := p.findOpenTransactions(ctx, c, pl); err != nil && !(p.salvage && IsDamaged(err)) {
				return nil, 0, err
			}
		}
		pl.markers = slices.DeleteFunc(pl.markers, func(m object.Marker) bool { return m.Offset >= c.End })
		slices.SortFunc(pl.markers, compareMarkers)
		return pl, size + (len(pl.markers)+len(pl.openTxns))*markerBytes, nil
	})
}

// findOpenTransactions finds the transactions that are open at the end of the last segment object that is entirely
// below the cut.
func (p *Point) findOpenTransactions(ctx context.Context, c *object.PointCut, pl *readPlan) error {
	if c.Pointer.End <= c.End {
		// When the leader uploaded these objects, all their transactions had durable markers below the cut. If an
		// unclean election has since removed a marker, only the footer still has the correct outcome.
		return nil
	}
	entry, o, _, err := p.segmentAt(ctx, c, pl, pl.start-1)
	if err == nil && entry.End > c.End {
		pl.settledBelow = entry.Base
		if err = p.addMarkers(ctx, pl, o); err != nil || pl.settledBelow <= c.LogStart {
			return err
		}
		entry, o, _, err = p.segmentAt(ctx, c, pl, pl.settledBelow-1)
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
			pl.openTxns[e.ID] = e.TxnFirst
		}
	}
	return nil
}

// addMarkers reads the markers of a segment object.
func (p *Point) addMarkers(ctx context.Context, pl *readPlan, o *object.Opened[object.Footer]) (err error) {
	var data []byte
	for i := range o.Footer.Chunks {
		c := &o.Footer.Chunks[i]
		lost := object.Range{From: c.Base, To: c.Next}
		if data, err = p.reader.Bucket.Chunk(ctx, o.Key, o.Envelope, c, lost, data); p.salvage && IsDamaged(err) {
			pl.holes = append(pl.holes, Loss{lost, err})
			continue
		} else if err != nil {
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

// outcome reports whether a transactional batch is committed. It returns an error if damage makes the outcome unknown.
type outcome func(*record.Batch) (bool, error)

// committedInTail returns the outcome of a transaction that has no marker below settledBelow.
func (r *readCall) committedInTail(b *record.Batch) (bool, error) {
	markers, end := r.plan.markers, r.cut.End
	i, _ := slices.BinarySearchFunc(markers, object.Marker{Producer: b.ProducerID, Offset: b.NextOffset()},
		compareMarkers)
	ended := i < len(markers) && markers[i].Producer == b.ProducerID
	if ended {
		end = markers[i].Offset
	}
	// If the transaction ended in a range of lost offsets, the next marker and the coordinator's decision belong to a
	// later transaction.
	for _, hole := range r.plan.holes {
		if max(hole.From, b.NextOffset()) < min(hole.To, end) {
			return false, fmt.Errorf("the outcome of their transaction is unknown: %w", hole.Err)
		}
	}
	switch {
	case ended:
		return markers[i].Commit, nil
	case slices.Contains(r.Committed, b.ProducerID):
		return true, nil
	}
	return false, r.Undecided
}

// outcomes returns the outcomes of the batches in a chunk of a segment object.
func (r *readCall) outcomes(e *object.Entry, f *object.Footer, c *object.Chunk) outcome {
	aborted := map[record.ProducerID][]object.Range{}
	for _, a := range f.AbortedIn(c) {
		aborted[a.Producer] = append(aborted[a.Producer], object.Range{From: a.First, To: a.Last})
	}
	return func(b *record.Batch) (bool, error) {
		first, open := r.plan.openTxns[b.ProducerID]
		if !e.Restored && (e.Base >= r.plan.settledBelow || open && first <= b.LastOffset()) {
			return r.committedInTail(b)
		}
		return !slices.ContainsFunc(aborted[b.ProducerID], func(r object.Range) bool {
			return r.From <= b.LastOffset() && b.BaseOffset < r.To
		}), nil
	}
}
