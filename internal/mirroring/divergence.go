package mirroring

import (
	"cmp"

	"odradek/core/record"
)

// search finds the offset up to which the two logs of a partition agree.
type search struct {
	s       *Session
	p       partition
	fetches int  // from the source
	sparse  bool // compaction has removed records, so a window may have nothing to compare
}

func (x *search) readers(within span, size int32) (local, source *reader) {
	return &reader{s: x.s, side: Local, p: x.p, span: within, size: size},
		&reader{s: x.s, side: Source, p: x.p, span: within, size: size, fetches: &x.fetches}
}

// probe compares a window. It returns the first differing offset, or the window's end.
func (x *search) probe(within span) (record.Offset, error) {
	next := within.start
	local, source := x.readers(within, windowBytes)
	differs := false
	err := merge(local, source, func(ours, theirs *digest) bool {
		if x.sparse = x.sparse || ours == nil || theirs == nil || ours.offset != next; x.sparse {
			return false
		}
		if differs = ours.sum != theirs.sum; !differs {
			next++
		}
		return !differs
	})
	x.sparse = x.sparse || !differs && next < within.end
	return next, err
}

// stepGrowth makes the search backwards reach any offset in a few probes.
const stepGrowth = 8

// bisect goes backwards in growing steps until a whole window is equal, and then halves the distance. Its result is
// invalid if it sets sparse.
func (x *search) bisect(within span) (record.Offset, error) {
	good, bad := within.start, within.end
	for step, backwards := record.Offset(window), true; good < bad && !x.sparse; step = min(step, 1<<58) * stepGrowth {
		from := max(good, bad-step)
		if !backwards {
			from = good + max(bad-good-window, 0)/2
		}
		to := min(from+window, bad)
		switch next, err := x.probe(span{from, to}); {
		case err != nil:
			return 0, err
		case next == to:
			good, backwards = to, false
		case from == good:
			return next, nil
		default:
			bad = next
		}
	}
	return bad, nil
}

// align lowers an offset until it lies inside a batch of neither log, because replicas truncate whole batches.
func (x *search) align(offset, lowest record.Offset, logs [2]span) (record.Offset, error) {
	for moved := true; moved && offset > lowest; {
		moved = false
		local, source := x.readers(span{offset, offset + 1}, 1)
		for _, r := range []*reader{local, source} {
			if offset >= logs[r.side].end || moved {
				continue
			}
			if err := r.each(func(b *record.Batch) bool {
				moved, offset = b.BaseOffset < offset, max(min(b.BaseOffset, offset), lowest)
				return false
			}); err != nil {
				return 0, err
			}
		}
	}
	return offset, nil
}

// firstBatch returns the base offset of the source's first batch, or its log end if it has none.
func (x *search) firstBatch(log span) (base record.Offset, err error) {
	base = log.end
	_, source := x.readers(span{log.start, min(log.start+1, log.end)}, 1)
	err = source.each(func(b *record.Batch) bool {
		base = b.BaseOffset
		return false
	})
	return base, err
}

// scan reads both logs in full, and returns the offset after the last equal record before the first difference. A later
// record that only one side has may have diverged, so it does not count as agreed.
func (x *search) scan(within span) (record.Offset, error) {
	agreed, complete := within.start, true
	local, source := x.readers(within, scanBytes)
	err := merge(local, source, func(ours, theirs *digest) bool {
		both := ours != nil && theirs != nil
		if complete = both && ours.sum == theirs.sum; complete {
			agreed = cmp.Or(ours, theirs).offset + 1
		}
		return complete || !both
	})
	if complete && agreed > within.start {
		agreed = within.end
	}
	return agreed, err
}

// compacted reports whether compaction has removed any of the source's records in a span.
func (x *search) compacted(within span) (removed bool, err error) {
	_, source := x.readers(within, scanBytes)
	next := within.start
	err = source.each(func(b *record.Batch) bool {
		removed, next = b.BaseOffset > next || b.Count <= b.LastOffsetDelta, b.NextOffset()
		return !removed
	})
	return removed, err
}
