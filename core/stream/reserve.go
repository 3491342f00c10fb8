package stream

// The active segment of a busy log reserves disk space ahead of its batches. It writes zeros, which make small syncs
// cheap (decision 11), and preallocates blocks. Both are proportional to the segment's size, so a quiet partition
// reserves little.
const (
	// ZerosMost is the maximum number of zeros written at a time.
	ZerosMost = 256 << 10
	// A write of zeros is 1/ZerosPart of the segment's size, and at least 1/ZerosLeastPart of ZerosMost.
	ZerosPart      = 4
	ZerosLeastPart = 16

	preallocDivisor = 16
	minPrealloc     = 1 << 20
	maxPrealloc     = 16 << 20
)

// Room returns the number of bytes to preallocate at a time for an active segment of the given size, which may be 0.
func Room(size int64) int64 {
	if size/preallocDivisor < minPrealloc {
		return 0
	}
	return min(size/preallocDivisor, maxPrealloc)
}

// Reserve returns the maximum disk space that an active segment of the given size occupies after its batches. The zeros
// are inside the preallocated range.
func Reserve(size int64) int64 {
	if size/ZerosPart < ZerosMost/ZerosLeastPart {
		return 0
	}
	return max(min(size/ZerosPart, ZerosMost), Room(size))
}

// Reserve returns the reserved space of the log's active segment. Other segments have none.
func (l *Log) Reserve() int64 {
	if len(l.segments) == 0 {
		return 0
	}
	return Reserve(int64(l.segments[len(l.segments)-1].Size))
}
