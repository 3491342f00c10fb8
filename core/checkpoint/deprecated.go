package checkpoint

import "odradek/core/stream"

// MayName is the former name of MayHaveOldEntry.
//
// Deprecated: Use MayHaveOldEntry.
func (s *Files) MayName(dir stream.DirID, topic string) (mayHaveEntry bool) {
	return s.MayHaveOldEntry(dir, topic)
}

// GiveUp is the former name of FailDirectory.
//
// Deprecated: Use FailDirectory.
func (s *Files) GiveUp(dir stream.DirID) { s.FailDirectory(dir) }
