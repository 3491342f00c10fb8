package segment

import (
	"errors"
	"fmt"
	"io"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Part is the byte range from Pos to End of one segment file. It holds the batches whose last offsets are from From up
// to, but not including, To. A Part remains valid after its View is released.
type Part struct {
	From, To record.Offset
	Base     record.Offset // base offset of the segment
	Pos, End int64

	file vfs.File
	cuts uint32
}

// Parts splits a range of offsets into one Part per segment.
func (v *View) Parts(from, to record.Offset) (parts []Part, err error) {
	if from < to && (v.count() == 0 || from < v.segment(0).base || to > v.next) {
		return nil, fmt.Errorf("%s no longer has the offsets from %d to %d", v.folder, from, to)
	}
	for i := 0; from < to; i++ {
		s, end := v.segment(i), to
		if i+1 < v.count() {
			end = min(to, v.segment(i+1).base)
		}
		if end <= from {
			continue
		}
		p := Part{From: from, To: end, Base: s.base, file: s.file, cuts: s.cuts}
		if p.Pos, err = v.position(s, from); err == nil {
			p.End, err = v.endPosition(s, end)
		}
		if err != nil {
			return nil, err
		}
		parts, from = append(parts, p), end
	}
	return parts, nil
}

// position returns the file position of the first batch that ends at or after an offset.
func (v *View) position(s *segment, offset record.Offset) (int64, error) {
	if offset <= s.base {
		return 0, nil
	}
	if offset >= s.next {
		return int64(s.size), nil
	}
	x, _, err := v.within(s, offset, s.next, 0, true)
	if err == io.EOF {
		return int64(s.size), nil
	} else if err == nil && x.Len == 0 {
		err = fmt.Errorf("%s: the batch at offset %d extends beyond the segment", v.path(s), offset)
	}
	return int64(x.Pos), err
}

// endPosition is like position, but also succeeds if the batch at the offset is corrupt and its predecessor is not.
func (v *View) endPosition(s *segment, offset record.Offset) (int64, error) {
	pos, err := v.position(s, offset)
	if err == nil {
		return pos, nil
	}
	x, _, errBefore := v.within(s, offset-1, offset, 0, true)
	if errBefore != nil || x.Len == 0 {
		return 0, err
	}
	return int64(x.Pos) + int64(x.Len), nil
}

// Open returns the file of a part. It fails if the segment has been deleted, replaced or truncated since.
func (v *View) Open(p *Part) (vfs.File, error) {
	for i := range v.count() {
		if s := v.segment(i); s.base == p.Base && s.file == p.file && s.cuts == p.cuts {
			return s.file, nil
		}
	}
	return nil, fmt.Errorf("%s/%s has been deleted, replaced or truncated", v.folder, formats.LogName(p.Base))
}

// Aborted returns the aborted transactions that overlap a range of offsets, by first offset.
func (v *View) Aborted(from, to record.Offset) ([]stream.AbortedTxn, error) {
	return v.aborted(from, to)
}

// Lost returns the first range that overlaps a range of offsets and that recovery has found to be corrupt. Recovery
// excludes corrupt bytes from the end of a segment, so a Part cannot distinguish their offsets from compacted ones.
func (v *View) Lost(from, to record.Offset) (lost contract.OffsetRange, found bool) {
	for i := range v.count() {
		for _, r := range v.segment(i).lost {
			if max(r.From, from) < min(r.To, to) {
				return r, true
			}
		}
	}
	return lost, false
}

// Damage verifies the segments of a range of offsets, and returns the first corrupt range that overlaps or adjoins it.
func (v *View) Damage(from, to record.Offset) (lost contract.OffsetRange, found bool) {
	lost, found = v.firstHole(from, to)
	if known, ok := v.Lost(from, to); ok && (!found || known.From < lost.From) {
		return known, true
	}
	return lost, found
}

func (v *View) firstHole(from, to record.Offset) (lost contract.OffsetRange, found bool) {
	for i := range v.count() {
		s := v.segment(i)
		w := segmentReader{s: s, path: v.path(s), next: s.base, buf: new([]byte)}
		for s.next > from && s.base < to && !w.ended() && w.next <= to {
			_, h, err := w.nextBatches(v.chunk)
			if err != nil {
				return lost, false
			} else if h != nil && h.lost().To > from {
				return h.lost(), h.From <= to
			} else if h != nil {
				w.skip(h)
			}
		}
	}
	return lost, false
}

// Snapshot returns the newest valid producer snapshot at or below an offset, and its own offset. If there is none, it
// returns no producers and the base of the first segment. The log must have a segment.
func (v *View) Snapshot(limit record.Offset) (formats.ProducerWindows, record.Offset, error) {
	r := recovery{producers: formats.ProducerWindows{}, log: &logFiles{folder: v.folder},
		writer: &fileWriter{dirFiles: &dirFiles{fs: v.fs}}}
	first := v.segment(0).base
	at, err := r.readSnapshot([]string{formats.SnapshotName(limit)}, first, limit)
	if at != limit || errors.Is(err, vfs.ErrNotExist) {
		var names []string
		if names, err = v.fs.List(v.folder); err == nil {
			at, err = r.readSnapshot(names, first, limit)
		}
	}
	return r.producers, max(at, first), err
}
