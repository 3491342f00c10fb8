package mirroring

import (
	"cmp"

	"odradek/core/record"
)

// divergenceSearch finds the offset at which the local log of a partition diverges from the source's log.
type divergenceSearch struct {
	s       *Session
	p       partition
	fetches int  // the number of Fetch requests sent to the source
	sparse  bool // compaction has removed records, so a binary search is not reliable
}

func (x *divergenceSearch) readers(within span, size int32) (local, source *reader) {
	return &reader{s: x.s, side: Local, p: x.p, span: within, fetchBytes: size},
		&reader{s: x.s, side: Source, p: x.p, span: within, fetchBytes: size, fetches: &x.fetches}
}

// compareWindow compares the records in an offset range. It returns the first offset that differs, or the end of the
// range.
func (x *divergenceSearch) compareWindow(within span) (record.Offset, error) {
	next := within.start
	local, source := x.readers(within, windowBytes)
	differs := false
	err := mergeLogs(local, source, func(localRecord, sourceRecord *digest) bool {
		if x.sparse = x.sparse || localRecord == nil || sourceRecord == nil || localRecord.offset != next; x.sparse {
			return false
		}
		if differs = localRecord.sum != sourceRecord.sum; !differs {
			next++
		}
		return !differs
	})
	x.sparse = x.sparse || !differs && next < within.end
	return next, err
}

// stepGrowth is the factor by which the step of a backward search grows, so that a few steps reach any offset.
const stepGrowth = 8

// bisect searches backwards in growing steps until it finds a window in which both logs are equal, and then continues
// with a binary search. The result is invalid if x.sparse is set afterwards.
func (x *divergenceSearch) bisect(within span) (record.Offset, error) {
	good, bad := within.start, within.end
	for step, backwards := record.Offset(compareWindowSize), true; good < bad &&
		!x.sparse; step = min(step, 1<<58) * stepGrowth {
		from := max(good, bad-step)
		if !backwards {
			from = good + max(bad-good-compareWindowSize, 0)/2
		}
		to := min(from+compareWindowSize, bad)
		switch next, err := x.compareWindow(span{from, to}); {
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

// alignToBatch lowers an offset until it is a batch boundary in both logs, because replicas truncate only whole
// batches.
func (x *divergenceSearch) alignToBatch(offset, lowest record.Offset, logs [2]span) (record.Offset, error) {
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

// firstBatchOffset returns the base offset of the source's first batch, or its log end if it has none.
func (x *divergenceSearch) firstBatchOffset(log span) (base record.Offset, err error) {
	base = log.end
	_, source := x.readers(span{log.start, min(log.start+1, log.end)}, 1)
	err = source.each(func(b *record.Batch) bool {
		base = b.BaseOffset
		return false
	})
	return base, err
}

// scan compares both logs in full, and returns the offset after the last equal record that precedes the first
// difference. Later records that exist in only one log count as diverged.
func (x *divergenceSearch) scan(within span) (record.Offset, error) {
	agreed, complete := within.start, true
	local, source := x.readers(within, scanBytes)
	err := mergeLogs(local, source, func(localRecord, sourceRecord *digest) bool {
		both := localRecord != nil && sourceRecord != nil
		if complete = both && localRecord.sum == sourceRecord.sum; complete {
			agreed = cmp.Or(localRecord, sourceRecord).offset + 1
		}
		return complete || !both
	})
	if complete && agreed > within.start {
		agreed = within.end
	}
	return agreed, err
}

// hasCompactedRecords reports whether compaction has removed any of the source's records in a span.
func (x *divergenceSearch) hasCompactedRecords(within span) (removed bool, err error) {
	_, source := x.readers(within, scanBytes)
	next := within.start
	err = source.each(func(b *record.Batch) bool {
		removed, next = b.BaseOffset > next || b.Count <= b.LastOffsetDelta, b.NextOffset()
		return !removed
	})
	return removed, err
}
