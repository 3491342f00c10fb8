package shards

import (
	"odradek/core/errcode"
	"odradek/core/record"
)

// obsolete describes a prefix of a coordinator's log whose records have all been superseded by later ones.
type obsolete struct {
	below      record.Offset
	replacedAt record.Offset // the log end offset when the coordinator reported the prefix
}

// prune handles Out.Obsolete. If the prefix cannot be deleted yet, it is deleted after the coordinator's next report.
func (h *Host) prune(s *Shard, below record.Offset) {
	if s.partial || s.Rep.Failed() != errcode.None {
		return
	}
	if h.deleteObsolete(s) {
		s.obsolete = obsolete{below, s.Rep.Ends.Log}
		h.deleteObsolete(s)
	}
}

// deleteObsolete requests the deletion of the prefix once the records that supersede it are committed and durable, and
// reports whether they are.
func (h *Host) deleteObsolete(s *Shard) bool {
	rep, o := s.Rep, s.obsolete
	switch {
	case o.below <= rep.Start:
		return true
	case rep.Ends.Durable < o.replacedAt:
		h.replica.Sync(rep)
		return false
	case rep.HighWatermark() < o.replacedAt:
		return false
	}
	h.replica.RequestStart(rep, o.below)
	return true
}
