package stream

import (
	"odradek/core/base/limit"
	"odradek/core/record"
)

// RingSize is how many recent batches of a stream the core remembers by position: enough for consumers at the tail, small enough for
// ten thousand partitions.
const RingSize = 64

// tailBatch is one remembered batch. Total counts the bytes of all batches before it since the ring was made: the difference of two is the
// number of bytes between them.
type tailBatch struct {
	base, next record.Offset
	segment    record.Offset
	stamp      record.UnixMillis
	pos        int32 // a segment that grows is smaller than segment.bytes
	size       int32
	file       uint32 // not 0 if a truncation has made a repaired or compacted segment active again
	appended   uint32 // monotonic time in ticks
	total      int64
}

// Ring remembers where the last batches of a stream lie, so that a fetch at the tail is answered without reading.
// Invariant: entries are consecutive batches of the log; the last one ends at the log end.
type Ring struct {
	entries []tailBatch // a circle of at most RingSize once full
	first   int
	total   int64

	// Limits scales RingSize. It must not change while the ring has entries.
	Limits limit.Scale
}

func (r *Ring) at(i int) *tailBatch { return &r.entries[(r.first+i)%len(r.entries)] }

// Push remembers a batch at the log end.
func (r *Ring) Push(b *record.Batch, segment record.Offset, pos Pos) { r.push(b, segment, 0, pos) }

func (r *Ring) push(b *record.Batch, segment record.Offset, file uint32, pos Pos) {
	t := tailBatch{base: b.BaseOffset, next: b.NextOffset(), segment: segment, pos: int32(pos), size: b.Size,
		stamp: b.MaxTimestamp, file: file, total: r.total}
	r.total += int64(b.Size)
	if len(r.entries) < r.Limits.Of(RingSize) {
		r.entries = append(r.entries, t)
		return
	}
	r.entries[r.first] = t
	r.first = (r.first + 1) % len(r.entries)
}

const (
	// tickMs is the resolution of a batch's append time. With it, 32 bits last for 13 years.
	tickMs = 100
	// recentTicks is the age from which a batch may have left memory.
	recentTicks = 1000 / tickMs
)

// SetAppendTime records the monotonic time at which the newest batch was appended.
func (r *Ring) SetAppendTime(nowMs int64) { r.at(len(r.entries) - 1).appended = uint32(nowMs / tickMs) }

// IsRecent reports whether the ring covers offset, and all batches from there on were appended in the last second. A
// response may name those without verifying them, because they come from memory (design record 113).
func (r *Ring) IsRecent(offset record.Offset, nowMs int64) bool {
	i, ok := r.index(offset)
	return ok && (i == len(r.entries) || uint32(nowMs/tickMs)-r.at(i).appended < recentTicks)
}

// Reset forgets all batches; the stream was cut.
func (r *Ring) Reset() { r.entries, r.first = nil, 0 }

// forgetBelow forgets the batches of segments below the one that begins at base.
func (r *Ring) forgetBelow(base record.Offset) {
	var kept []tailBatch
	for i := range r.entries {
		if t := r.at(i); t.segment >= base {
			kept = append(kept, *t)
		}
	}
	r.entries, r.first = kept, 0
}

// index returns the place of the batch that holds offset or, if it lies in a gap, of the next one; ok is false below the ring.
func (r *Ring) index(offset record.Offset) (int, bool) {
	n := len(r.entries)
	if n == 0 {
		return 0, false
	}
	// Most lookups are for the end of the log. With many partitions, each step of the search is a cache miss.
	switch newest := r.at(n - 1); {
	case offset >= newest.next:
		return n, true
	case offset >= newest.base:
		return n - 1, true
	case offset < r.at(0).base:
		return 0, false
	}
	lo, hi := 0, n
	for lo < hi {
		mid := (lo + hi) / 2
		if r.at(mid).next <= offset {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo, true
}

// Covers reports whether the ring knows where offset lies.
func (r *Ring) Covers(offset record.Offset) bool {
	_, ok := r.index(offset)
	return ok
}

// Bytes returns the size of the batches from the one that holds from on that end at or below limit. Below the ring it counts from the ring's start.
func (r *Ring) Bytes(from, limit record.Offset) int64 {
	n := len(r.entries)
	if n == 0 {
		return 0
	}
	i, _ := r.index(from)
	j, ok := r.index(limit)
	if !ok || j <= i {
		return 0
	}
	end := r.total
	if j < n {
		end = r.at(j).total
	}
	return end - r.at(i).total
}

// EmptyBatchesSkipped is the number of leading empty batches that do not count as the one batch that a fetch always
// gets. Mirrors and followers store them for compacted offsets, and kafka-go rewinds if a response has nothing else.
const EmptyBatchesSkipped = 16

// LeastFetch returns the size of the batches from an offset up to the first one that is not empty.
func (r *Ring) LeastFetch(from record.Offset) (size int64) {
	first, _ := r.index(from)
	for i := first; i < len(r.entries) && i <= first+EmptyBatchesSkipped; i++ {
		size += int64(r.at(i).size)
		if r.at(i).size != record.HeaderSize {
			break
		}
	}
	return size
}

// Extents appends to dst the extents of consecutive batches from the one that holds from on, those that end at or below limit and together
// have at most maxBytes; the first is given whatever its size if whole is set. It returns dst and the bytes named. The ring must cover from.
func (r *Ring) Extents(dst []Extent, id ID, from, limit record.Offset, maxBytes int64, whole bool) ([]Extent, int64) {
	i, ok := r.index(from)
	if !ok {
		panic("invariant: file ranges requested for an offset before the in-memory tail of the log")
	}
	var sum int64
	for ; i < len(r.entries); i++ {
		t := r.at(i)
		if t.next > limit || (sum+int64(t.size) > maxBytes && !(whole && sum == 0)) {
			break
		}
		sum += int64(t.size)
		if k := len(dst) - 1; k >= 0 && sum > int64(t.size) && dst[k].Base == t.segment &&
			dst[k].Pos+Pos(dst[k].Len) == Pos(t.pos) {
			dst[k].Len += t.size
			continue
		}
		dst = append(dst, Extent{Stream: id, Base: t.segment, File: t.file, Pos: Pos(t.pos), Len: t.size})
	}
	return dst, sum
}
