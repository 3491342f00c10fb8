package segment

import (
	"errors"
	"fmt"
	"io"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/vfs"
)

const (
	// readChunkBytes is the approximate number of bytes that a segmentReader reads at a time.
	readChunkBytes = 512 << 10
	// maxReadAttempts is the number of failed reads after which a position counts as corrupt, since one failure may be
	// transient.
	maxReadAttempts = 3
)

// segmentReader reads a segment concurrently with its normal use, and returns only batches that it has verified.
type segmentReader struct {
	s    *segment
	path string        // for error messages
	pos  int64         // file position of the next batch
	next record.Offset // offset that follows the previous batch
	buf  *[]byte       // owned by the caller, which reuses it for other readers
}

// hole is a corrupt range that a segmentReader has found, and the position at which valid data resumes.
type hole struct {
	contract.OffsetRange
	pos int64
}

// lost returns the unreadable offsets. The range is never empty, because corrupt bytes between two consecutive batches
// block a search for the second.
func (h *hole) lost() contract.OffsetRange {
	return contract.OffsetRange{From: h.From, To: max(h.To, h.From+1), Why: h.Why}
}

func (w *segmentReader) ended() bool { return w.pos >= int64(w.s.size) }

// skip continues reading after a hole.
func (w *segmentReader) skip(h *hole) { w.pos, w.next = h.pos, h.To }

// nextBatches returns about limit bytes of batches, which stay valid until the next call, or the hole at the current
// position. An unreadable range also counts as a hole. An error means that no read could be attempted.
func (w *segmentReader) nextBatches(limit int64) (batches []byte, h *hole, err error) {
	limit = min(limit, readChunkBytes)
	for range maxReadAttempts {
		if batches, err = w.read(limit); err == nil || errors.Is(err, vfs.ErrTooMany) {
			return batches, nil, err
		}
		limit = 0 // A bad sector fails the whole read, so retry with only the first batch.
	}
	h = &hole{contract.OffsetRange{From: w.next, To: max(w.s.next, w.next)}, int64(w.s.size)}
	h.Why = fmt.Sprintf("cannot read segment file %s at byte %d: %v", w.path, w.pos, err)
	if at, b := w.resync(); b != nil && b.BaseOffset >= w.next && b.LastOffset() < w.s.next {
		h.pos, h.To = at, b.BaseOffset
	}
	return nil, h, nil
}

// read returns at least one valid batch, or an error.
func (w *segmentReader) read(limit int64) ([]byte, error) {
	sc := batchscan.New(w.s.file, w.path, int64(w.s.size), record.HeaderSize)
	first, err := sc.Header(w.pos)
	// Verify the batch before allocating memory for a length that may be corrupt.
	if err == nil && first.Size > readChunkBytes {
		_, err = batchscan.New(w.s.file, w.path, sc.End, batchscan.RecoverChunk).Batch(w.pos)
	}
	if err != nil {
		return nil, err
	}
	n := min(max(limit, int64(first.Size)), sc.End-w.pos)
	if int64(len(*w.buf)) < n {
		*w.buf = make([]byte, n)
	}
	p := (*w.buf)[:n]
	if got, err := w.s.file.ReadAt(p, w.pos); got < len(p) {
		return nil, errors.Join(io.ErrUnexpectedEOF, err)
	}
	good := 0
	for good < len(p) {
		b, err := w.check(sc, p[good:])
		if err != nil && good == 0 {
			return nil, err
		}
		if err != nil {
			break // The batch extends past this chunk, or the next call reports the error.
		}
		good, w.pos, w.next = good+int(b.Size), w.pos+int64(b.Size), b.NextOffset()
	}
	return p[:good], nil
}

// check validates the batch at the start of p. The CRC does not cover the base offset. Compaction leaves gaps, so an
// offset may skip ahead, but the batch must not overlap its successor.
func (w *segmentReader) check(sc *batchscan.Scanner, p []byte) (record.Batch, error) {
	b, err := batchscan.ParseHeader(p, int64(len(p)))
	if err != nil {
		return b, err
	}
	if b.Data = p[:b.Size]; b.CheckCRC() != nil {
		return b, batchscan.Flaw("the batch's CRC does not match its header")
	}
	if b.BaseOffset < w.next || b.LastOffset() >= w.s.next {
		return b, batchscan.Flaw(fmt.Sprintf("the record batch's base offset %d is not between %d and %d",
			b.BaseOffset, w.next, w.s.next))
	}
	if b.BaseOffset == w.next {
		return b, nil
	}
	successor, err := batchscan.ParseHeader(p[b.Size:], sc.End-w.pos-int64(b.Size))
	if len(p)-int(b.Size) < record.HeaderSize {
		successor, err = sc.Header(w.pos + int64(b.Size))
	}
	if err == nil && successor.BaseOffset < b.NextOffset() && successor.BaseOffset >= w.next {
		return b, batchscan.Flaw(fmt.Sprintf("base offset %d is inconsistent with the next batch's base offset %d",
			b.BaseOffset,
			successor.BaseOffset))
	}
	return b, nil
}

// resync finds the first valid batch after a corrupt range, as recovery does, or returns nil. It uses the index to get
// past unreadable sectors.
func (w *segmentReader) resync() (int64, *record.Batch) {
	sc := batchscan.New(w.s.file, w.path, int64(w.s.size), batchscan.ReaderChunk)
	r := &recovery{log: &logFiles{segs: []segment{{base: w.s.base}}, next: w.next}, epoch: record.NoEpoch}
	if at, b, err := r.behind(sc, w.pos); err == nil {
		return at, b
	}
	for i := range w.s.index.count() {
		if last, pos := w.s.index.entry(i); int64(pos) > w.pos {
			if b, err := sc.Batch(int64(pos)); err == nil && b.LastOffset() == last {
				return int64(pos), &b
			}
		}
	}
	return 0, nil
}
