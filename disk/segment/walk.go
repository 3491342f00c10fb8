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
	// walkPiece is about how many bytes a walk reads at a time.
	walkPiece = 512 << 10
	// walkTries is how often a place must be bad before it is damaged: one read may have gone wrong.
	walkTries = 3
)

// walk reads a segment beside its use, and gives out nothing but batches that it has checked.
type walk struct {
	s    *segment
	path string        // for messages
	pos  int64         // where the next batch begins
	next record.Offset // what follows the one before it
	buf  *[]byte       // the caller's, for one walk after another
}

// hole is damage that a walk has met, and where the segment goes on behind it.
type hole struct {
	contract.OffsetRange
	pos int64
}

// lost returns the offsets. Bad bytes between two batches that follow one another stand in the way
// of who looks for the second.
func (h *hole) lost() contract.OffsetRange {
	return contract.OffsetRange{From: h.From, To: max(h.To, h.From+1), Why: h.Why}
}

func (w *walk) ended() bool { return w.pos >= int64(w.s.size) }

// skip goes on behind a hole.
func (w *walk) skip(h *hole) { w.pos, w.next = h.pos, h.To }

// piece returns the next batches, about most bytes of them, which are good until the next call; or
// the hole at which the walk stands. What the disk cannot read is a hole, too. An error says that
// nothing could be tried.
func (w *walk) piece(most int64) (batches []byte, h *hole, err error) {
	most = min(most, walkPiece)
	for range walkTries {
		if batches, err = w.read(most); err == nil || errors.Is(err, vfs.ErrTooMany) {
			return batches, nil, err
		}
		most = 0 // a bad sector fails the whole read, good batches before it too
	}
	h = &hole{contract.OffsetRange{From: w.next, To: max(w.s.next, w.next)}, int64(w.s.size)}
	h.Why = fmt.Sprintf("cannot read segment file %s at byte %d: %v", w.path, w.pos, err)
	if at, b := w.behind(); b != nil && b.BaseOffset >= w.next && b.LastOffset() < w.s.next {
		h.pos, h.To = at, b.BaseOffset
	}
	return nil, h, nil
}

// read returns at least one batch, or why there is none.
func (w *walk) read(most int64) ([]byte, error) {
	sc := batchscan.New(w.s.file, w.path, int64(w.s.size), record.HeaderSize)
	first, err := sc.Header(w.pos)
	if err == nil && first.Size > walkPiece { // no memory for a length that has rotted
		_, err = batchscan.New(w.s.file, w.path, sc.End, batchscan.RecoverChunk).Batch(w.pos)
	}
	if err != nil {
		return nil, err
	}
	n := min(max(most, int64(first.Size)), sc.End-w.pos)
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
			break // cut off by the piece's end, or the next call tells
		}
		good, w.pos, w.next = good+int(b.Size), w.pos+int64(b.Size), b.NextOffset()
	}
	return p[:good], nil
}

// check judges the batch with which p begins. No CRC covers its offset: one that leaps, as
// compaction leaves them, must not leap beyond its successor's.
func (w *walk) check(sc *batchscan.Scanner, p []byte) (record.Batch, error) {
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
	behind, err := batchscan.ParseHeader(p[b.Size:], sc.End-w.pos-int64(b.Size))
	if len(p)-int(b.Size) < record.HeaderSize {
		behind, err = sc.Header(w.pos + int64(b.Size))
	}
	if err == nil && behind.BaseOffset < b.NextOffset() && behind.BaseOffset >= w.next {
		return b, batchscan.Flaw(fmt.Sprintf("base offset %d is inconsistent with the next batch's base offset %d",
			b.BaseOffset,
			behind.BaseOffset))
	}
	return b, nil
}

// behind finds the batch that follows damage, as recovery does; nil if there is none. Over what
// cannot be read only the index leads.
func (w *walk) behind() (int64, *record.Batch) {
	sc := batchscan.New(w.s.file, w.path, int64(w.s.size), batchscan.ReaderChunk)
	r := &recovery{log: &Log{segs: []segment{{base: w.s.base}}, next: w.next}, epoch: record.NoEpoch}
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
