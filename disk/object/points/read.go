package points

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// A Read ends with the chunk that reaches one of these limits.
const (
	readBytes  = 1 << 20
	readChunks = 4
)

// Read returns about one chunk of a partition from an offset on, and the offset that follows it. At the cut it returns
// nothing.
//
// The batches are consecutive. They begin exactly at from, or below it if that is the log start. They have no
// producer IDs. Batches without records stand for aborted transactions, markers and offsets that compaction has
// removed. A transaction that has no marker below the cut counts as committed if its producer is in committed.
func (p *Point) Read(ctx context.Context, id stream.ID, from record.Offset,
	committed []record.ProducerID) (batches []byte, next record.Offset, err error) {
	c, err := p.cut(id)
	if err == nil && (from < c.LogStart || from > c.End) {
		err = fmt.Errorf("offset %d is not between the log start %d and the cut %d", from, c.LogStart, c.End)
	}
	if err != nil || from == c.End {
		return nil, from, p.describe(id, err)
	}
	r := reading{Point: p, cut: c, committed: committed, next: from, written: from}
	r.plan, err = p.plan(ctx, c)
	for n := 0; err == nil && r.next < c.End && len(r.out) < readBytes && n < readChunks; n++ {
		if r.next < r.plan.start {
			err = r.fromSegment(ctx)
		} else {
			err = r.fromPack(ctx)
		}
	}
	if err != nil {
		return nil, from, p.describe(id, err)
	}
	r.fillTo(r.next)
	return r.out, r.next, nil
}

// reading is one call of Read.
type reading struct {
	*Point
	cut       *object.PointCut
	plan      *plan
	committed []record.ProducerID

	next    record.Offset // the first offset that has not been read
	written record.Offset // the first offset that out lacks
	out     []byte
	buffer  []byte
}

func (r *reading) fromSegment(ctx context.Context) error {
	bucket := r.reader.Bucket
	index, err := bucket.Index(ctx, r.Root.Partition(r.cut.Stream), &r.cut.Pointer)
	if err != nil {
		return err
	}
	entry, o, err := segmentAt(ctx, index, r.next)
	if err != nil {
		return err
	}
	chunk := &o.Footer.Chunks[object.FindChunk(o.Footer.Chunks, r.next)]
	if r.buffer, err = bucket.Chunk(ctx, o.Key, o.Envelope, chunk, entry.Range(), r.buffer); err != nil {
		return err
	}
	return r.rewrite(chunk, r.plan.outcomes(entry, o.Footer, chunk, r.committed))
}

func (r *reading) fromPack(ctx context.Context) error {
	bucket, runs := r.reader.Bucket, r.plan.runs
	i := sort.Search(len(runs), func(i int) bool { return runs[i].To > r.next })
	if i == len(runs) || runs[i].From > r.next {
		return &object.Missing{Key: "their pack", Lost: object.Range{From: r.next, To: r.cut.End},
			Err: object.ErrNotFound}
	}
	run := &runs[i]
	envelope, err := bucket.Keys.Envelope(run.header)
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", run.key, err)
	}
	chunk := &run.chunks[object.FindChunk(run.chunks, r.next)]
	if r.buffer, err = bucket.Chunk(ctx, run.key, envelope, chunk, run.Range, r.buffer); err != nil {
		return err
	}
	return r.rewrite(chunk, func(b *record.Batch) bool { return r.plan.committedInTail(b, r.committed) })
}

// rewrite appends the batches of the chunk in the buffer that a restore keeps.
func (r *reading) rewrite(chunk *object.Chunk, committed func(*record.Batch) bool) error {
	it := record.StoredBatches(r.buffer)
	for it.Next() {
		b := it.Batch
		if b.LastOffset() < r.next || b.Count == 0 || b.Control() ||
			b.Attributes&record.AttrTransactional != 0 && !committed(&b) {
			continue
		}
		if err := r.upgrade(&b); err != nil {
			return fmt.Errorf("cannot convert the message at offset %d to format 2: %w", b.BaseOffset, err)
		}
		if b.BaseOffset >= r.cut.End {
			continue
		}
		if b.BaseOffset < r.next && r.next > r.cut.LogStart || b.NextOffset() > r.cut.End {
			return fmt.Errorf("cannot read from offset %d to the cut %d, because the batch with offsets %d to %d "+
				"would be split", r.next, r.cut.End, b.BaseOffset, b.LastOffset())
		}
		r.add(&b)
	}
	if it.Rest() > 0 {
		return errors.Join(fmt.Errorf("the batch after offset %d is malformed", r.next), it.Err())
	}
	r.next = max(r.next, min(chunk.Next, r.cut.End))
	return nil
}

// upgrade converts a legacy message to an uncompressed batch.
func (r *reading) upgrade(b *record.Batch) error {
	if !b.Legacy {
		return nil
	}
	if r.reader.Decompress == nil && b.Attributes.Codec() != record.CodecNone {
		return errors.New("the reader has no decompressor")
	}
	data, err := record.Plain(b, r.reader.Decompress)
	if err == nil {
		*b, err = record.ParseHeader(data)
	}
	return err
}

func (r *reading) add(b *record.Batch) {
	const posAttributesLow = 22
	if b.Idempotent() || b.Attributes&record.AttrTransactional != 0 {
		b.Data[posAttributesLow] &^= byte(record.AttrTransactional)
		record.SetProducer(b.Data, record.NoProducer, record.NoProducerEpoch, record.NoSequence)
	}
	if r.out == nil {
		r.out = make([]byte, 0, len(r.buffer)+record.HeaderSize)
	}
	r.fillTo(b.BaseOffset)
	r.out, r.next, r.written = append(r.out, b.Data...), b.NextOffset(), b.NextOffset()
}

func (r *reading) fillTo(offset record.Offset) {
	r.out = object.AppendGap(r.out, object.Range{From: r.written, To: offset}, r.cut.Epoch)
}
