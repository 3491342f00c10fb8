package jobs

import (
	"io"
	"slices"
	"sync"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// trim rewrites the first object without the records below the log start. They would otherwise stay in the store until
// the whole object has expired.
func (t *task) trim() error {
	e, err := t.edit()
	if err != nil {
		return err
	}
	err = e.dropDeleted()
	entries := &e.entries
	if err == nil && len(e.pages) > 0 {
		p := &e.pages[0]
		err = e.load(p)
		p.entries, p.changed, entries = slices.Clone(p.entries), true, &p.entries
	}
	if err != nil || len(*entries) == 0 {
		return err
	}
	first := (*entries)[0]
	if first.Base >= e.pointer.LogStart || first.Source.Borrowed() || e.old.Intact(first.Range()) != nil {
		return nil
	}
	if (*entries)[0], err = t.putTrimmed(&first, e.pointer.LogStart); err != nil {
		return err
	}
	e.supersede(first.Name(), first.Source)
	t.result.Bytes = (*entries)[0].Bytes
	return e.commit()
}

// putTrimmed uploads a copy of an object that begins at an offset.
func (t *task) putTrimmed(old *object.Entry, start record.Offset) (object.Entry, error) {
	source, err := t.bucket.Segment(t.ctx, t.partition, old)
	if err != nil {
		return *old, err
	}
	f := *source.Footer
	b := &trimmedBody{task: t, source: source, chunks: f.Chunks[object.FindChunk(f.Chunks, start):], start: start}
	first, err := b.batches(0)
	if err != nil {
		return *old, err
	}
	epochs := stream.NewEpochs(f.Epochs)
	epochs.StartAt(start)
	f.Base, f.Sequence, f.Epochs, f.Chunks = start, t.job.Pointer.Sequence+1, epochs.Entries(), slices.Clone(b.chunks)
	f.Chunks[0].Base, f.Chunks[0].Bytes, f.Chunks[0].CRC = start, int64(len(first)), record.Checksum(first)
	tail := int64(object.HeaderSize)
	for i := range f.Chunks {
		f.Chunks[i].Pos, tail = tail, tail+f.Chunks[i].Bytes+t.Keys.Overhead()
	}
	if b.envelope, err = t.Keys.NewEnvelope(object.KindSegment, tail, t.Random); err != nil {
		return *old, err
	}
	b.tail, b.window = b.envelope.AppendTail(nil, object.Encode(&f)), b.envelope.Header[:]
	name := object.Name{Kind: object.KindSegment, Epoch: t.job.Epoch, Number: int64(start), Random: t.random(0)}
	entry := f.Entry(name, tail, tail+int64(len(b.tail)))
	entry.Restored = old.Restored
	err = t.Store.Put(t.ctx, t.partition.Key(name), b, entry.Size)
	if failed := b.close(); failed != nil {
		err = failed
	}
	return entry, err
}

// trimmedBody is the upload body for putTrimmed. It downloads one chunk at a time.
type trimmedBody struct {
	*task
	source   *object.Opened[object.Footer]
	chunks   []object.Chunk // chunks of the source
	start    record.Offset
	envelope *object.Envelope
	tail     []byte

	mu        sync.Mutex // guards the rest: an HTTP client may still read after Put has returned
	err       error
	buffer    []byte
	window    []byte // the object's bytes from windowPos
	windowPos int64
	next      int // index of the next chunk in from
}

// batches downloads chunk i and returns its batches at or above the start offset.
func (b *trimmedBody) batches(i int) ([]byte, error) {
	if err := b.download(b.source, &b.chunks[i], &b.buffer); err != nil {
		return nil, err
	}
	skip := 0
	for it := record.StoredBatches(b.buffer); it.Next() && it.Batch.LastOffset() < b.start; {
		skip += len(it.Batch.Data)
	}
	return b.buffer[skip:], nil
}

// ReadAt implements io.ReaderAt. Reading backwards starts again from the beginning.
func (b *trimmedBody) ReadAt(p []byte, off int64) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if off < b.windowPos {
		b.window, b.windowPos, b.next = b.envelope.Header[:], 0, 0
	}
	for b.err == nil && n < len(p) {
		if skip := off + int64(n) - b.windowPos; skip < int64(len(b.window)) {
			n += copy(p[n:], b.window[skip:])
			continue
		} else if b.next > len(b.chunks) {
			return n, io.EOF
		}
		if b.windowPos, b.window = b.windowPos+int64(len(b.window)), b.tail; b.next < len(b.chunks) {
			if b.window, b.err = b.batches(b.next); b.err == nil {
				b.window = b.envelope.Seal(b.window, b.windowPos)
			}
		}
		b.next++
	}
	return n, b.err
}

// close returns the error of a failed download.
func (b *trimmedBody) close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.err
	b.err = errBodyClosed
	return err
}
