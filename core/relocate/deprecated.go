package relocate

import "odradek/core/stream"

// Wish is the former name of RequestDir.
//
// Deprecated: Use RequestDir.
func (s *Moves) Wish(p Partition, dir stream.DirID) { s.RequestDir(p, dir) }

// Wished is the former name of RequestedDir.
//
// Deprecated: Use RequestedDir.
func (s *Moves) Wished(p Partition) (stream.DirID, bool) { return s.RequestedDir(p) }
