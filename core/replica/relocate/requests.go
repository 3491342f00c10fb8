package relocate

import (
	"strconv"

	"odradek/core/stream"
)

// Partition identifies a partition by topic name, because the topic may not be known here yet.
type Partition struct {
	Topic  string
	Number int32
}

// maxRequests limits the remembered requests. Dropping one is safe, because tools repeat the request until the replica
// exists, and it then moves like any other.
const maxRequests = 100_000

// RequestDir remembers the requested directory of a replica that cannot start to move yet.
func (s *Moves) RequestDir(p Partition, dir stream.DirID) {
	if s.requestedDirs == nil || len(s.requestedDirs) >= s.Limits.Of(maxRequests) {
		s.requestedDirs = map[Partition]stream.DirID{}
	}
	s.requestedDirs[p] = dir
}

// RequestedDir returns the requested directory of a replica.
func (s *Moves) RequestedDir(p Partition) (stream.DirID, bool) {
	dir, ok := s.requestedDirs[p]
	return dir, ok
}

// Forget removes the request for a replica.
func (s *Moves) Forget(p Partition) { delete(s.requestedDirs, p) }

// Fits reports whether the directory name of a copy, <topic>-<number>.<32 hex>-future, fits in 255 bytes.
func (p Partition) Fits() bool {
	return len(p.Topic)+len("-")+len(strconv.Itoa(int(p.Number)))+len(".")+32+len("-future") <= 255
}
