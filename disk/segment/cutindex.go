package segment

import (
	"sort"

	"odradek/core/record"
	"odradek/disk/internal/mapped"
	"odradek/disk/segment/batchscan"
)

// A truncation finds its positions through the indexes, so its cost does not depend on the size of the segment. It
// reads a segment with known corruption from the start, because it must report that corruption.

// seek returns the position of an intact header of a batch that ends before an offset, or 0.
func (s *segment) seek(sc *batchscan.Scanner, offset record.Offset) (int64, error) {
	if len(s.leaps)+len(s.lost) > 0 {
		return 0, nil
	}
	pos, err := s.index.vouchedBefore(sc, offset-1)
	return int64(pos), err
}

// seekForCut returns the position from which a truncation rebuilds the indexes. Unless that is 0, at least two batches
// from there on remain, so the truncation sees any gap before the last one.
func (s *segment) seekForCut(sc *batchscan.Scanner, to record.Offset) (int64, error) {
	pos, err := s.seek(sc, to)
	if pos == 0 || err != nil {
		return 0, err
	}
	b, err := sc.Header(pos)
	if err != nil {
		return 0, err
	}
	return s.seek(sc, b.BaseOffset)
}

// prefix returns the state of the segment shortly before an offset, with a copy of the index entries up to there. It
// returns an empty segment if the log does not confirm those entries.
func (s *segment) prefix(sc *batchscan.Scanner, to record.Offset) (segment, error) {
	empty := newSegment(s.base, s.file)
	pos, err := s.seekForCut(sc, to)
	if pos == 0 || err != nil {
		return empty, err
	}
	b, err := sc.Header(pos)
	if err != nil {
		return empty, err
	}
	p, x := empty, &s.index
	times := sort.Search(len(x.times)/timeEntry, func(i int) bool {
		_, at := x.timeEntry(i)
		return at > b.LastOffset()
	})
	p.index.offsets = mapped.Clone(x.offsets[:x.upTo(b.LastOffset())*offsetEntry])
	p.index.times = mapped.Clone(x.times[:times*timeEntry])
	p.size, p.next = p.index.indexed(), b.BaseOffset
	if times > 0 {
		p.maxTS, p.maxAt = p.index.timeEntry(times - 1)
	}
	// No earlier batch can have a higher timestamp than the maximum of the whole segment.
	confirmed := p.maxTS == s.maxTS && p.maxAt == s.maxAt
	if !confirmed && times > 0 {
		confirmed, err = p.index.timesReach(sc, pos)
	}
	if !confirmed || int64(p.size) != pos {
		return empty, err
	}
	return p, nil
}

// replayStart returns the offset from which the producer state is rebuilt after a truncation.
func (w *fileWriter) replayStart(l *logFiles, to record.Offset) (record.Offset, error) {
	truncated := *l
	truncated.next = to
	r := w.newReplay(&truncated)
	err := r.stateBefore()
	return r.from, err
}

// firstRead returns the lowest position that a truncation reads, for the indexes or for the producer state.
func (s *segment) firstRead(sc *batchscan.Scanner, replayed, to record.Offset) (int64, error) {
	kept, err := s.prefix(sc, to)
	if err != nil {
		return 0, err
	}
	pos, err := s.seek(sc, replayed)
	return min(pos, int64(kept.size)), err
}
