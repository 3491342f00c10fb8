package points

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// A Read ends with the chunk that reaches one of these limits.
const (
	readBytes  = 1 << 20
	readChunks = 512
)

// Read returns about one chunk of a partition's batches, starting at from, and the offset that follows them. At the cut
// (the partition's end offset in the restore point) it returns no batches.
//
// The batches are consecutive and have no producer IDs. The first one begins exactly at from, or may begin below it if
// from is the log start. Empty batches replace aborted transactions, markers and offsets that compaction has removed. A
// transaction that has no marker below the cut counts as committed if its producer is in committed.
func (p *Point) Read(ctx context.Context, id stream.ID, from record.Offset,
	committed []record.ProducerID) (batches []byte, next record.Offset, err error) {
	piece, err := p.ReadIntact(ctx, id, from, Salvage{Committed: committed})
	if err == nil {
		err = p.UnacceptedLoss(id, piece.Lost)
	}
	if err != nil {
		return nil, from, err
	}
	return piece.Batches, piece.Next, nil
}

// ForSalvage returns a copy of the restore point that reads whatever is still intact. The copy uses listings in place
// of damaged manifests and pages, and skips lost packs in a chain. Its ReadIntact method reports unreadable offsets
// instead of failing.
func (p *Point) ForSalvage() *Point {
	salvaged := *p
	salvaged.salvage = true
	return &salvaged
}

// Salvage specifies how ReadIntact treats a partition.
type Salvage struct {
	Committed []record.ProducerID // as for Read
	Skip      []object.Range      // offsets that become gaps, whether they are readable or not; ascending
	// Undecided is the reason why Committed may be incomplete, or nil. If it is set, the open transactions that are not
	// in Committed count as lost.
	Undecided error
}

// AcceptedLosses returns the offsets of a partition whose loss a restore has accepted.
func AcceptedLosses(r *tier.Restore, partition int32) (skip []object.Range) {
	for _, l := range r.LostIn(partition) {
		skip = append(skip, object.Range{From: l.From, To: l.To})
	}
	return skip
}

// Loss is a range of offsets that cannot be restored, and the cause.
type Loss struct {
	object.Range
	Err error
}

// Piece is the result of ReadIntact.
type Piece struct {
	Batches []byte
	Next    record.Offset
	// Lost are the offsets outside Salvage.Skip that have become gaps, ascending. They include the batches of
	// transactions whose outcome is unknown. No batch follows the offsets of a damaged object.
	Lost []Loss
}

// ReadIntact is like Read, but for a restore point that may be damaged. See ForSalvage.
func (p *Point) ReadIntact(ctx context.Context, id stream.ID, from record.Offset, s Salvage) (Piece, error) {
	c, err := p.cut(id)
	if err == nil && (from < c.LogStart || from > c.End) {
		err = fmt.Errorf("offset %d is not between the log start %d and the cut %d", from, c.LogStart, c.End)
	}
	if err != nil || from == c.End {
		return Piece{Next: from}, p.wrapError(id, err)
	}
	r := readCall{Point: p, Salvage: s, cut: c, next: from, written: from}
	if r.plan, err = p.plan(ctx, c); err == nil {
		err = r.read(ctx)
	}
	if r.next == c.End || IsDamaged(err) {
		p.reader.cache().Forget(p.planKey(c))
	}
	if err != nil {
		return Piece{Next: from}, p.wrapError(id, err)
	}
	r.fillTo(r.next)
	return Piece{r.out, r.next, r.lost}, nil
}

// UnacceptedLoss returns an error for the first loss in lost, or nil if lost is empty. After an error, the next read
// examines the partition's objects again, because the operator may have restored them.
func (p *Point) UnacceptedLoss(id stream.ID, lost []Loss) error {
	if len(lost) == 0 {
		return nil
	}
	p.reader.cache().Forget(p.planKey(p.content.Cut(id)))
	return p.wrapError(id, fmt.Errorf("cannot read offsets %d to %d: %w", lost[0].From, lost[0].To-1, lost[0].Err))
}

// readCall holds the state of one call of ReadIntact.
type readCall struct {
	*Point
	Salvage
	cut  *object.PointCut
	plan *readPlan

	next    record.Offset // the first offset that has not been read
	written record.Offset // the first offset that out does not cover yet
	out     []byte
	buffer  []byte
	lost    []Loss
}

func (r *readCall) read(ctx context.Context) (err error) {
	chunks, from := max(4, r.reader.Limits.Of(readChunks)), r.next
	for n := 0; r.next < r.cut.End && len(r.out) < readBytes && n < chunks; n++ {
		skip, end, before := r.skipFrom(r.next), record.Offset(0), *r
		switch {
		case skip.From <= r.next:
			r.next = min(skip.To, r.cut.End)
		case r.next < r.plan.start:
			end, err = r.fromSegment(ctx)
		default:
			end, err = r.fromPack(ctx)
		}
		if r.salvage && IsDamaged(err) {
			end = min(max(end, r.next+1), skip.From, r.cut.End)
			r.lost, r.next = append(r.lost, Loss{object.Range{From: r.next, To: end}, err}), end
			return nil
		}
		if err != nil && !IsDamaged(err) && before.next > from {
			*r = before // the next call repeats the request, so a store that fails now and then still allows progress
			return nil
		}
		if n += len(r.buffer) * readChunks / (4 * readBytes); err != nil { // large chunks without records count too
			return err
		}
	}
	return nil
}

// skipFrom returns the first range to skip that ends after an offset, or else an empty range at the cut.
func (r *readCall) skipFrom(offset record.Offset) object.Range {
	if i := sort.Search(len(r.Skip), func(i int) bool { return r.Skip[i].To > offset }); i < len(r.Skip) {
		return r.Skip[i]
	}
	return object.Range{From: r.cut.End, To: r.cut.End}
}

// fromSegment reads one chunk. After an error, the offsets up to end are unreadable.
func (r *readCall) fromSegment(ctx context.Context) (end record.Offset, err error) {
	entry, o, end, err := r.segmentAt(ctx, r.cut, r.plan, r.next)
	if err != nil {
		return end, err
	}
	chunk := &o.Footer.Chunks[object.FindChunk(o.Footer.Chunks, r.next)]
	lost := object.Range{From: chunk.Base, To: chunk.Next}
	if r.buffer, err = r.reader.Bucket.Chunk(ctx, o.Key, o.Envelope, chunk, lost, r.buffer); err != nil {
		return chunk.Next, err
	}
	return chunk.Next, r.rewrite(chunk, r.outcomes(entry, o.Footer, chunk))
}

// fromPack is like fromSegment, but for offsets that are stored in packs.
func (r *readCall) fromPack(ctx context.Context) (end record.Offset, err error) {
	bucket, runs := r.reader.Bucket, r.plan.runs
	i := sort.Search(len(runs), func(i int) bool { return runs[i].To > r.next })
	if i == len(runs) || runs[i].From > r.next {
		for _, hole := range r.plan.holes {
			if hole.From <= r.next && r.next < hole.To {
				return hole.To, hole.Err
			}
		}
		return r.cut.End, &object.Missing{Key: "their pack", Lost: object.Range{From: r.next, To: r.cut.End},
			Err: object.ErrNotFound}
	}
	run := &runs[i]
	envelope, err := bucket.Keys.Envelope(run.header)
	if err != nil {
		return run.To, fmt.Errorf("cannot read %s: %w", run.key, err)
	}
	chunk := &run.chunks[object.FindChunk(run.chunks, r.next)]
	lost := object.Range{From: chunk.Base, To: chunk.Next}
	if r.buffer, err = bucket.Chunk(ctx, run.key, envelope, chunk, lost, r.buffer); err != nil {
		return chunk.Next, err
	}
	return chunk.Next, r.rewrite(chunk, r.committedInTail)
}

// keeps reports whether a restore keeps a batch.
func (r *readCall) keeps(b *record.Batch, committed outcome) bool {
	last := b.LastOffset()
	if last < r.next || b.Count == 0 || b.Control() || last < r.cut.End && r.skipFrom(last).From <= last {
		return false
	}
	if b.Attributes&record.AttrTransactional == 0 {
		return true
	}
	keep, unknown := committed(b)
	if unknown != nil && last < r.cut.End {
		r.lost = append(r.lost, Loss{object.Range{From: max(b.BaseOffset, r.next), To: last + 1}, unknown})
	}
	return keep
}

// rewrite appends the batches of the chunk in the buffer that a restore keeps.
func (r *readCall) rewrite(chunk *object.Chunk, committed outcome) error {
	it := record.StoredBatches(r.buffer)
	for it.Next() {
		b := it.Batch
		if !r.keeps(&b, committed) {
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
func (r *readCall) upgrade(b *record.Batch) error {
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

func (r *readCall) add(b *record.Batch) {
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

func (r *readCall) fillTo(offset record.Offset) {
	r.out = object.AppendGap(r.out, object.Range{From: r.written, To: offset}, r.cut.Epoch)
}
