package segment

import (
	"errors"
	"fmt"
	"io"
	"sort"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// View is a stream's segments as they were when it was taken. It needs no lock beside a Write: what it names only grows behind it, but a Truncate
// may take bytes from under it, which then reads as an error. Its files must not be closed while it is used.
type View struct {
	id     stream.ID
	dir    stream.DirID
	fs     vfs.FS
	folder string
	sealed []segment // all but the last
	last   segment   // if any
	any    bool
	next   record.Offset
	load   int64 // bytes that one load reads
	chunk  int64 // bytes that a search for corruption reads at a time

	replaced []segment // that a Swap has removed, and replies may still name
}

// View returns the stream's present state; ok is false if the stream is not in this directory.
func (d *Dir) View(id stream.ID) (v View, ok bool) {
	l := d.logs[id]
	if l == nil {
		return View{}, false
	}
	v = View{id: id, dir: d.id, fs: d.fs, folder: l.files.folder, next: l.files.next, replaced: l.files.replaced,
		load: d.options.Limits.Bytes(contract.LoadBytes), chunk: d.options.Limits.Bytes(readChunkBytes)}
	if n := len(l.files.segs); n > 0 {
		v.sealed, v.last, v.any = l.files.segs[:n-1:n-1], l.files.segs[n-1], true
	}
	return v, true
}

// Next returns the written end.
func (v *View) Next() record.Offset { return v.next }

// File returns the open file that an extent names.
func (v *View) File(x stream.Extent) (vfs.File, bool) {
	for i := range v.count() {
		if s := v.segment(i); s.base == x.Base && s.number == x.File {
			return s.file, true
		}
	}
	for i := range v.replaced {
		if s := &v.replaced[i]; s.base == x.Base && s.number == x.File {
			return s.file, true
		}
	}
	return nil, false
}

func (v *View) count() int {
	if !v.any {
		return 0
	}
	return len(v.sealed) + 1
}

func (v *View) segment(i int) *segment {
	if i == len(v.sealed) {
		return &v.last
	}
	return &v.sealed[i]
}

// indexOf returns the index of the last segment whose base is not above an offset.
func (v *View) indexOf(offset record.Offset) int {
	return sort.Search(v.count(), func(i int) bool { return v.segment(i).base > offset }) - 1
}

func (v *View) path(s *segment) string { return v.folder + "/" + formats.LogName(s.base) }

// Locate finds the batches that q asks for, of at most budget bytes; with whole, the first batch is given whatever its size. Extents are
// consecutive, at most one for each segment. By time, codec opens compressed batches.
func (v *View) Locate(q contract.LocatePartition, budget int64, whole bool, codec Decompressor) contract.LocatedPartition {
	out := contract.LocatedPartition{Offset: record.NoOffset, Timestamp: record.NoTimestamp, Epoch: record.NoEpoch}
	var err error
	if q.ByTime {
		err = v.locateTime(q, codec, &out)
	} else {
		var next record.Offset
		out.Extents, next, err = v.extents(q.From, min(q.Limit, v.next), min(int64(q.MaxBytes), budget), whole)
		if err == nil && q.Committed && len(out.Extents) > 0 {
			out.Aborted, err = v.aborted(q.From, next)
			if err != nil {
				out.Lost = v.lostByTxnIndexes(q.From)
			}
		}
	}
	if err != nil {
		failed := failedLocate(err)
		failed.Lost = out.Lost
		return failed
	}
	return out
}

func failedLocate(err error) contract.LocatedPartition {
	return contract.LocatedPartition{Err: codeOf(err), Offset: record.NoOffset, Timestamp: record.NoTimestamp,
		Epoch: record.NoEpoch}
}

// errRange says that an offset lies outside the log.
var errRange = errors.New("offset out of range")

// corrupt says that stored bytes are not what was written.
type corrupt struct{ error }

// locate says where a flaw was met. Readers only look at batches that were valid when they were written or recovered.
func locate(path string, pos int64, err error) error {
	var f batchscan.Flaw
	if errors.As(err, &f) {
		return corrupt{fmt.Errorf("%s at byte %d: %w: the data on disk is corrupt", path, pos, err)}
	}
	return err
}

func codeOf(err error) errcode.Code {
	var c corrupt
	switch {
	case err == nil:
		return errcode.None
	case errors.Is(err, errRange):
		return errcode.OffsetOutOfRange
	case errors.As(err, &c):
		return errcode.CorruptMessage
	}
	return errcode.KafkaStorageError
}

// extents names whole batches from the one that holds from on, below limit, of at most room bytes.
// All their offsets are below next.
func (v *View) extents(from, limit record.Offset, room int64, whole bool) (out []stream.Extent, next record.Offset,
	_ error) {
	if from == v.next {
		return nil, 0, nil
	}
	if v.count() == 0 || from < v.segment(0).base || from > v.next {
		return nil, 0, errRange
	}
	// The last segment whose base is not above from. It may hold nothing from there on, if offsets are missing at its end.
	i := v.indexOf(from)
	for ; i < v.count() && (room > 0 || whole); i++ {
		s := v.segment(i)
		x, end, err := v.within(s, from, limit, room, whole)
		if err == io.EOF {
			continue // offsets are missing at its end
		}
		var damage corrupt
		if errors.As(err, &damage) && len(out) > 0 {
			break // who asks for what is there is told
		}
		if err != nil {
			return nil, 0, err
		}
		if x.Len == 0 {
			break // the batch does not fit or lies at the limit
		}
		out, next = append(out, x), max(next, end)
		room -= int64(x.Len)
		whole = whole && len(out) <= stream.EmptyBatchesSkipped && v.hasOnlyEmptyBatches(s, x)
		if x.Pos+stream.Pos(x.Len) < s.size {
			break
		}
	}
	return out, next, nil
}

func (v *View) hasOnlyEmptyBatches(s *segment, x stream.Extent) bool {
	if x.Len > stream.EmptyBatchesSkipped*record.HeaderSize || x.Len%record.HeaderSize != 0 {
		return false
	}
	sc := batchscan.New(s.file, v.path(s), int64(s.size), batchscan.ReaderChunk)
	for at := int32(0); at < x.Len; at += record.HeaderSize {
		if b, err := sc.Header(int64(x.Pos) + int64(at)); err != nil || b.Size != record.HeaderSize {
			return false
		}
	}
	return true
}

// within finds the extent in one segment; Len 0 if its first batch is too much, io.EOF if it holds no batch from there on.
// It also returns an offset above those of the extent. That never comes from an unverified base offset of the following
// batch.
func (v *View) within(s *segment, from, limit record.Offset, room int64, whole bool) (stream.Extent,
	record.Offset, error) {
	none := stream.Extent{}
	sc := batchscan.New(s.file, v.path(s), int64(s.size), batchscan.ReaderChunk)
	begin, err := s.before(sc, from)
	if err != nil {
		return none, 0, err
	}
	start, first, leapt, err := find(sc, s, int64(begin), from, func(b *record.Batch) bool { return b.LastOffset() >= from })
	if err != nil {
		return none, 0, err
	}
	if leapt && first.BaseOffset > from {
		return none, 0, locate(sc.Path, start,
			batchscan.Flaw(fmt.Sprintf("the data before offset %d is not a valid record batch",
				first.BaseOffset)))
	}
	end, next := start+int64(first.Size), first.NextOffset()
	if first.LastOffset() >= limit || int64(first.Size) > room && !whole {
		return none, 0, nil
	}
	if whole && room > 0 && first.Size == record.HeaderSize { // A room of 0 asks for exactly one batch.
		room = max(room, sc.LeastFetch(start))
	}
	// A batch boundary that the index knows saves the headers up to it. A batch there begins at or below limit, so all before it end below.
	room = min(room, int64(s.size)-start, extentMax)
	if i := s.index.within(stream.Pos(start+room), limit); i >= 0 {
		last, pos := s.index.entry(i)
		b, err := sc.Header(int64(pos))
		parses, err := there(err)
		if err != nil {
			return none, 0, err
		}
		if parses && b.LastOffset() == last && int64(pos) > end { // The entry confirms the base offset.
			end, next = int64(pos), max(next, b.BaseOffset)
		}
	}
	for {
		b, err := sc.Header(end)
		if err == io.EOF {
			break
		}
		var f batchscan.Flaw
		if errors.As(err, &f) {
			break // who asks for what is there is told
		}
		if err != nil {
			return none, 0, err
		}
		if b.LastOffset() >= limit || end+int64(b.Size) > start+room {
			break
		}
		end, next = end+int64(b.Size), max(next, b.NextOffset())
	}
	x := stream.Extent{Stream: v.id, Base: s.base, File: s.number, Pos: stream.Pos(start), Len: int32(end - start)}
	return x, next, nil
}

// before returns a batch boundary at or before the batch that holds offset, with nothing between that recovery found damaged.
func (s *segment) before(sc *batchscan.Scanner, offset record.Offset) (stream.Pos, error) {
	pos, err := s.index.vouchedBefore(sc, offset)
	for _, l := range s.leaps {
		if l.offset <= offset {
			pos = max(pos, l.pos)
		}
	}
	return pos, err
}

// extentMax bounds one extent so that its length fits; the first batch, at most 2³¹−1 bytes, always does.
const extentMax = 1 << 30

// find walks headers from pos on to the first batch that is asked for; io.EOF if there is none. Where what stands there is no batch, it goes on at the next one,
// or the next that the index knows; then leapt is true. A batch that does not begin with offset from, if there is
// one, must have a good CRC, too: it may be that only a bad header reaches there.
func find(sc *batchscan.Scanner, s *segment, pos int64, from record.Offset, is func(*record.Batch) bool) (at int64,
	b record.Batch, leapt bool, err error) {
	last := s.base - 1
	walked := batchscan.Place{Pos: -1, Last: last} // the batch before pos
	end, vouched := s.index.end(stream.Pos(pos), s.next), false
	for {
		b, err := sc.Header(pos)
		if stream.Pos(pos) >= end.pos {
			end, vouched = s.index.end(stream.Pos(pos), s.next), false
		}
		if err == nil && b.BaseOffset > last+1 {
			err = gap(sc, s, walked.Pos, pos, &b)
		}
		if err == nil && (b.BaseOffset <= last || b.LastOffset() > end.last || stream.Pos(pos)+stream.Pos(b.Size) > end.pos) {
			err = batchscan.Flaw(fmt.Sprintf("the batch with base offset %d and length %d does not fit between offset %d and "+
				"the next index entry", b.BaseOffset, b.Size, last))
		}
		if err == nil && from != record.NoOffset && b.BaseOffset != from && is(&b) {
			_, err = sc.Batch(pos)
		}
		var f batchscan.Flaw
		if errors.As(err, &f) && !vouched { // is it the index that is wrong?
			if end, err = s.index.vouchedEnd(sc, stream.Pos(pos), s.next); err != nil {
				return pos, b, leapt, err
			}
			vouched = true
			continue
		}
		if errors.As(err, &f) {
			next, more := batchscan.Resync(sc, walked, batchscan.Place{Pos: pos, Last: last},
				batchscan.Place{Pos: int64(end.pos), Last: end.last})
			if more != nil {
				return pos, b, leapt, more
			}
			if next == 0 {
				return pos, b, leapt, locate(sc.Path, pos, err)
			}
			if next <= pos { // The previous batch is the corrupt one, so its last offset may be wrong.
				last = walked.Last
			}
			pos, leapt, walked = next, true, batchscan.Place{Pos: -1, Last: last}
			continue
		}
		if err == io.EOF && walked.Pos >= 0 && last < from && from < s.next { // the last batch should have reached from
			if _, flaw := sc.Batch(walked.Pos); flaw != nil {
				err = locate(sc.Path, walked.Pos, flaw)
			}
		}
		if err != nil {
			return pos, b, leapt, err
		}
		if is(&b) {
			return pos, b, leapt, nil
		}
		walked = batchscan.Place{Pos: pos, Last: last}
		last = b.LastOffset()
		pos += int64(b.Size)
	}
}

// gap checks a batch before which offsets are missing, as compaction leaves them or damage does: no CRC covers its offset. What follows must begin behind it; and the
// batch before, from which the walk came, must be good: a bad length may lead to a batch, too. walked is -1 if there is none.
func gap(sc *batchscan.Scanner, s *segment, walked, pos int64, b *record.Batch) error {
	if walked >= 0 {
		if _, err := sc.Batch(walked); err != nil {
			return err
		}
	}
	if last, known := s.index.at(stream.Pos(pos)); known && last == b.LastOffset() {
		return nil
	}
	behind, err := sc.Header(pos + int64(b.Size))
	var f batchscan.Flaw
	switch {
	case err == io.EOF && b.NextOffset() <= s.next, errors.As(err, &f), err == nil && behind.BaseOffset >= b.NextOffset():
		return nil
	case err == nil || err == io.EOF:
		return batchscan.Flaw(fmt.Sprintf("base offset %d is inconsistent with the data that follows the batch",
			b.BaseOffset))
	}
	return err
}

// Load returns whole batches from offset from on, at most maxBytes unless the first is larger, each with its CRC checked. Empty: the end. The bytes
// are the caller's.
func (v *View) Load(from record.Offset, maxBytes int64) contract.Loaded {
	extents, _, err := v.extents(from, v.next, maxBytes, true)
	if err != nil {
		return contract.Loaded{Err: codeOf(err)}
	}
	var bytes []byte
	for _, x := range extents {
		file, _ := v.File(x)
		part := make([]byte, x.Len)
		if _, err := badblock.Filled(file).ReadAt(part, int64(x.Pos)); err != nil {
			return contract.Loaded{Err: errcode.KafkaStorageError}
		}
		if err := batchscan.CheckAll(part); err != nil {
			return contract.Loaded{Err: errcode.CorruptMessage}
		}
		if !isConsecutive(part) { // No CRC covers the base offsets.
			s := v.segment(v.indexOf(x.Base))
			if end, err := v.intactEnd(s, x, nil); err != nil {
				return contract.Loaded{Err: codeOf(locate(v.path(s), end.Pos, err))}
			}
		}
		bytes = append(bytes, part...)
	}
	return contract.Loaded{Bytes: bytes}
}

// isConsecutive reports whether each batch begins at the offset at which the previous one ends.
func isConsecutive(batches []byte) bool {
	next := record.NoOffset
	for it := record.StoredBatches(batches); it.Next(); next = it.Batch.NextOffset() {
		if next != record.NoOffset && it.Batch.BaseOffset != next {
			return false
		}
	}
	return true
}
