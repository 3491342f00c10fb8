package stream

// The last segment of a busy log takes its place on the disk before its batches come: zeros, which make
// small syncs cheap (decision 11), and blocks that are set aside. Each is a part of what the segment
// holds, so that a partition of little use takes little.
const (
	// ZerosMost is the largest step of zeros.
	ZerosMost = 256 << 10
	// ZerosPart and ZerosLeastPart say which part of the segment a step is, and which part of ZerosMost
	// it is at least.
	ZerosPart      = 4
	ZerosLeastPart = 16

	roomPart  = 16
	roomLeast = 1 << 20
	roomMost  = 16 << 20
)

// Room returns how many bytes are set aside at a time behind a last segment of a size; 0: none.
func Room(size int64) int64 {
	if size/roomPart < roomLeast {
		return 0
	}
	return min(size/roomPart, roomMost)
}

// Reserve returns how many bytes a last segment of a size takes on the disk behind its batches, at
// most. The zeros lie within the room.
func Reserve(size int64) int64 {
	if size/ZerosPart < ZerosMost/ZerosLeastPart {
		return 0
	}
	return max(min(size/ZerosPart, ZerosMost), Room(size))
}

// Reserve is that of the log's last segment. No other has any.
func (l *Log) Reserve() int64 {
	if len(l.segments) == 0 {
		return 0
	}
	return Reserve(int64(l.segments[len(l.segments)-1].Size))
}
