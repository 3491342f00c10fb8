package jobs

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// withView reads a range of a local log. After a failure, it checks whether the log is damaged there.
func (r *Runner) withView(id stream.ID, offsets object.Range, read func(*segment.View) error) error {
	v, done, ok := r.Logs(id)
	if !ok {
		return &localError{error: errors.New("this broker no longer has the partition's log"), stream: id}
	}
	defer done()
	err := read(&v)
	if err == nil {
		return nil
	}
	if lost, found := v.Damage(offsets.From, offsets.To); found {
		return &localError{errors.New(lost.Why), id, []contract.OffsetRange{lost}}
	}
	return &localError{error: err, stream: id}
}

// piece is the part of one segment file that goes into an object. The number of chunks is fixed before the batches are
// read, because the size of an upload must be known in advance. A chunk is empty if a large batch in an earlier chunk
// extends over its byte range.
type piece struct {
	segment.Part
	stream     stream.ID
	chunks     []object.Chunk
	chunksRead int // number of chunks that have been read at least once
	markers    []object.Marker
}

func (p *piece) bytes() int64 { return p.End - p.Pos }

func (p *piece) offsets() object.Range { return object.Range{From: p.From, To: p.To} }

// pieces splits a range of a local log into one piece per segment file. Every pack and segment object is made of
// pieces, so this function rejects lost offsets: an object would cover them like offsets that compaction has removed.
func (r *Runner) pieces(v *segment.View, id stream.ID, offsets object.Range) (pieces []*piece, err error) {
	if lost, found := v.Lost(offsets.From, offsets.To); found {
		return nil, errors.New(lost.Why)
	}
	parts, err := v.Parts(offsets.From, offsets.To)
	size := r.Limits.Bytes(chunkBytes)
	for _, part := range parts {
		count := max(1, (part.End-part.Pos+size-1)/size)
		pieces = append(pieces, &piece{Part: part, stream: id, chunks: make([]object.Chunk, count)})
	}
	return pieces, err
}

func totalBytes(pieces []*piece) (bytes int64) {
	for _, p := range pieces {
		bytes += p.bytes()
	}
	return bytes
}

// fileWindow holds the bytes of a file from a position on.
type fileWindow struct {
	file vfs.File
	pos  int64
	data []byte
}

// ensure reads from the file until the window holds n bytes.
func (w *fileWindow) ensure(n int64) error {
	have := len(w.data)
	if int64(have) >= n {
		return nil
	}
	w.data = slices.Grow(w.data, int(n)-have)[:n]
	if got, err := w.file.ReadAt(w.data[have:], w.pos+int64(have)); have+got < len(w.data) {
		return fmt.Errorf("cannot read the segment file at byte %d: %w", w.pos+int64(have+got), err)
	}
	return nil
}

// readChunk reads chunk i into w, which must be positioned at the start of the chunk. On the first read, it verifies
// the batches and fills in the chunk's entry. On later reads, it fails if the bytes have changed, so that encryption
// never reuses a nonce for different data.
func (p *piece) readChunk(w *fileWindow, i int) error {
	c := &p.chunks[i]
	if i < p.chunksRead {
		err := w.ensure(c.Bytes)
		if err == nil && record.Checksum(w.data) != c.CRC {
			err = fmt.Errorf("the batches from offset %d on have changed during the upload", c.Base)
		}
		return err
	}
	*c = object.Chunk{Base: p.From, Next: p.From, MaxTimestamp: record.NoTimestamp}
	if i > 0 {
		c.Base, c.Next = p.chunks[i-1].Next, p.chunks[i-1].Next
	}
	target := p.Pos + p.bytes()*int64(i+1)/int64(len(p.chunks)) - w.pos
	if err := w.ensure(target); err != nil {
		return err
	}
	for c.Bytes < target {
		b, err := p.batchAt(w, c)
		if err != nil {
			return fmt.Errorf("the batch at byte %d of the segment %s is invalid: %w", w.pos+c.Bytes,
				formats.LogName(p.Base), err)
		}
		if m, ok := object.MarkerOf(&b); ok {
			p.markers = append(p.markers, m)
		}
		c.Bytes, c.Next, c.MaxTimestamp = c.Bytes+int64(b.Size), b.NextOffset(), max(c.MaxTimestamp, b.MaxTimestamp)
	}
	if w.pos+c.Bytes == p.End {
		c.Next = p.To
	}
	w.data = w.data[:c.Bytes]
	c.CRC, p.chunksRead = record.Checksum(w.data), i+1
	return nil
}

// hugeBatch is the size from which a batch is verified before memory is allocated for it.
const hugeBatch = 16 << 20

// batchAt reads and verifies the batch that follows those of c.
func (p *piece) batchAt(w *fileWindow, c *object.Chunk) (b record.Batch, err error) {
	pos := w.pos + c.Bytes
	if err := w.ensure(c.Bytes + min(record.HeaderSize, p.End-pos)); err != nil {
		return b, err
	}
	if b, err = batchscan.ParseHeader(w.data[c.Bytes:], p.End-pos); err == nil && b.Size > hugeBatch {
		_, err = batchscan.New(w.file, "", p.End, batchscan.RecoverChunk).Batch(pos)
	}
	if err == nil {
		err = w.ensure(c.Bytes + int64(b.Size))
	}
	if err != nil {
		return b, err
	}
	if b.Data = w.data[c.Bytes:][:b.Size]; batchscan.Checksum(b.Data, &b) != b.CRC {
		return b, record.ErrCRC
	}
	floor := c.Next
	if pos == p.Pos { // the range may begin inside its first batch
		floor = p.Base
	}
	if b.BaseOffset < floor || b.LastOffset() < c.Next || b.LastOffset() >= p.To {
		return b, fmt.Errorf("its base offset %d is not between %d and %d", b.BaseOffset, c.Next, p.To)
	}
	return b, nil
}

// producerSnapshot returns the producer snapshot at an offset. If there is no valid snapshot file for that offset, it
// replays the log from the newest earlier snapshot, or from the first segment.
func producerSnapshot(v *segment.View, at record.Offset, alone bool) ([]byte, error) {
	state, from, err := v.Snapshot(at)
	if err != nil {
		return nil, err
	}
	// If no other replica can repair corruption, the state omits the lost batches.
	for alone && from < at {
		lost, found := v.Damage(from, at)
		if !found || lost.To > at {
			break
		}
		if err := replayRange(v, from, lost.From, state); err != nil {
			return nil, err
		}
		from = lost.To
	}
	err = replayRange(v, from, at, state)
	return formats.FormatSnapshot(state.Entries()), err
}

func replayRange(v *segment.View, from, to record.Offset, state formats.ProducerWindows) error {
	parts, err := v.Parts(from, to)
	for i := 0; err == nil && i < len(parts); i++ {
		err = replay(v, &parts[i], state)
	}
	return err
}

func replay(v *segment.View, p *segment.Part, state formats.ProducerWindows) error {
	file, err := v.Open(p)
	if err != nil {
		return err
	}
	sc := batchscan.New(file, formats.LogName(p.Base), p.End, batchscan.RecoverChunk)
	for pos := p.Pos; pos < p.End; {
		b, err := sc.Batch(pos)
		if err == nil {
			err = sc.ReadMarker(pos, &b)
		}
		if err != nil {
			return fmt.Errorf("cannot rebuild the producer snapshot from %s at byte %d: %w", sc.Path, pos, err)
		}
		if pos += int64(b.Size); b.Idempotent() {
			state.Enter(&b)
		}
	}
	return nil
}
