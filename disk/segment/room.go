package segment

import (
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// The last segment of a busy log has its place on the disk before its bytes come. An append then need not look for one: a sixth of its cost at 16 KB, a third at 1 MB;
// and the places of a log lie together, however many logs grow at a time. Nothing is promised or recovered by it, so a disk that cannot do it does without.

// makeRoom sets a step aside for s, if bytes up to end would outgrow the one before.
func (s *segment) makeRoom(end int64) {
	if room := s.roomFor(end); room > 0 {
		s.gotRoom(room, allocate(s.file, int64(s.size), room))
	}
}

// roomFor returns how much is to be set aside behind the last batch of s; 0: nothing.
func (s *segment) roomFor(end int64) int64 {
	step := stream.Room(int64(s.size))
	if end <= s.room || s.room < 0 || step == 0 {
		return 0
	}
	return end + step - int64(s.size)
}

func allocate(file vfs.File, off, length int64) bool {
	a, ok := file.(vfs.Allocator)
	return ok && a.Allocate(off, length) == nil
}

// gotRoom notes whether room was set aside behind the last batch.
func (s *segment) gotRoom(room int64, got bool) {
	if s.room = int64(s.size) + room; !got {
		s.room = -1 // no room, or no such call: it is not asked again
	}
}
