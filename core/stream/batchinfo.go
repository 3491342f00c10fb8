package stream

import "odradek/core/record"

// BatchInfo describes the batch with the offsets from Base up to, but not including, Next. If Size
// is 0, those offsets have nothing to deliver: they are aborted, or the log has no batch for them.
type BatchInfo struct {
	Base, Next   record.Offset
	MaxTimestamp record.UnixMillis
	Segment      record.Offset // base offset
	Pos          Pos
	File         uint32
	Size         int32
	Aborted      bool
}

// Extent returns where the batch is stored.
func (b *BatchInfo) Extent(id ID) Extent {
	return Extent{Stream: id, Base: b.Segment, File: b.File, Pos: b.Pos, Len: b.Size}
}

// BatchAt describes the batch or gap that contains an offset, or returns false if the ring does not cover the offset.
// It never sets Aborted, because the ring does not track transactions.
func (r *Ring) BatchAt(offset record.Offset) (BatchInfo, bool) {
	i, ok := r.index(offset)
	if !ok || i == len(r.entries) {
		return BatchInfo{}, false
	}
	t := r.at(i)
	if offset < t.base {
		return BatchInfo{Base: offset, Next: t.base}, true
	}
	return BatchInfo{Base: t.base, Next: t.next, MaxTimestamp: t.stamp, Segment: t.segment, File: t.file,
		Pos: Pos(t.pos), Size: t.size}, true
}

// SizeOf returns the total length of the file ranges.
func SizeOf(extents []Extent) (n int64) {
	for i := range extents {
		n += int64(extents[i].Len)
	}
	return n
}
