package jobs

import (
	"bytes"
	"slices"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/points"
	"odradek/disk/segment/formats"
)

// salvage builds the manifest of a partition that is restored from a damaged restore point.
type salvage struct {
	*edit
	source         object.Partition
	id             stream.ID      // the log's ID in the source
	acceptedLosses []object.Range // offset ranges whose loss the operator has accepted
	next           record.Offset  // the first offset that the entries do not cover yet
	// gapTimestamp is the timestamp for the empty objects that cover lost offsets. Without it, retention would advance
	// the log start while the first consumers are reading.
	gapTimestamp record.UnixMillis
}

// adoptDamaged is like adopt, but for a damaged restore point. It borrows the intact objects and uploads each intact
// chunk of a damaged object as a separate object. It covers the lost offsets with empty objects, which consumers skip.
func (t *task) adoptDamaged(p *points.Point, id stream.ID, cut *points.Partition) error {
	segments, err := p.Segments(t.ctx, id)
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
	end := cut.ObjectsEnd()
	e.pointer.Tiered, e.pointer.LogStart, e.pointer.End, e.pointer.LastEpoch = true, cut.LogStart, end, record.NoEpoch
	e.epochs, e.damaged = stream.NewEpochs(segments.Epochs), nil
	s := &salvage{edit: e, source: p.Root.Partition(id), id: id,
		acceptedLosses: points.AcceptedLosses(t.job.Restore, id.Partition),
		next:           cut.LogStart, gapTimestamp: cut.Pointer.Oldest.Time}
	for i := range segments.Entries {
		if err := s.add(&segments.Entries[i]); err != nil {
			return err
		}
	}
	if err := s.fillTo(end); err != nil {
		return err
	}
	return e.commit()
}

// isAcceptedLoss reports whether all offsets of r at or above s.next are in an accepted loss.
func (s *salvage) isAcceptedLoss(r object.Range) bool {
	from := max(r.From, s.next)
	return from >= r.To ||
		slices.ContainsFunc(s.acceptedLosses, func(l object.Range) bool { return l.From <= from && r.To <= l.To })
}

func (s *salvage) add(entry *object.Entry) error {
	if s.isAcceptedLoss(entry.Range()) {
		return nil
	}
	if !slices.ContainsFunc(s.acceptedLosses,
		func(l object.Range) bool { return l.From < entry.End && entry.Base < l.To }) {
		err := s.fillTo(entry.Base)
		s.entries, s.next = append(s.entries, object.Borrow([]object.Entry{*entry}, s.source.Origin)...), entry.End
		return err
	}
	o, err := s.bucket.Segment(s.ctx, s.source, entry)
	for i := 0; err == nil && i < len(o.Footer.Chunks); i++ {
		c := &o.Footer.Chunks[i]
		offsets := object.Range{From: c.Base, To: c.Next}
		if s.isAcceptedLoss(offsets) {
			continue
		}
		var batches []byte
		if batches, err = s.bucket.Chunk(s.ctx, o.Key, o.Envelope, c, offsets, nil); err == nil {
			err = s.fillTo(c.Base)
		}
		if err == nil {
			err = s.put(*c, batches, o.Footer.AbortedIn(c), entry.Time)
		}
	}
	return err
}

// fillTo uploads an empty object for the offsets up to end. It fails unless their loss has been accepted.
func (s *salvage) fillTo(end record.Offset) error {
	gap := object.Range{From: s.next, To: end}
	if gap.From >= gap.To {
		return nil
	}
	if !s.isAcceptedLoss(gap) {
		return &object.Missing{Key: "their segment object in " + s.source.Folder(), Lost: gap, Err: object.ErrNotFound}
	}
	return s.put(object.Chunk{Base: gap.From, Next: gap.To, MaxTimestamp: record.NoTimestamp}, nil, nil, s.gapTimestamp)
}

// put uploads one chunk as a segment object. If the chunk has no timestamp, retention measures its age from uploaded.
func (s *salvage) put(c object.Chunk, batches []byte, aborted []stream.AbortedTxn, uploaded record.UnixMillis) error {
	entry, err := s.putChunk(&object.Footer{Stream: s.id, Uploaded: uploaded, Aborted: aborted,
		Epochs: s.epochs.Entries()}, c, batches)
	s.entries, s.next = append(s.entries, entry), c.Next
	return err
}

// putChunk uploads a segment object with one chunk and no producers, and completes its footer.
func (t *task) putChunk(footer *object.Footer, c object.Chunk, batches []byte) (object.Entry, error) {
	c.Pos = object.HeaderSize
	tail := c.Pos + c.Bytes + t.Keys.Overhead()
	envelope, err := t.Keys.NewEnvelope(object.KindSegment, tail, t.Random)
	if err != nil {
		return object.Entry{}, err
	}
	footer.Base, footer.End, footer.Chunks = c.Base, c.Next, []object.Chunk{c}
	footer.Producers = formats.FormatSnapshot(nil)
	data := envelope.AppendTail(slices.Concat(envelope.Header[:], envelope.Seal(batches, c.Pos)), object.Encode(footer))
	name := object.Name{Kind: object.KindSegment, Epoch: t.job.Epoch, Number: int64(c.Base), Random: t.random(0)}
	entry := footer.Entry(name, tail, int64(len(data)))
	entry.Restored = true
	return entry, t.Store.Put(t.ctx, t.partition.Key(name), bytes.NewReader(data), int64(len(data)))
}
