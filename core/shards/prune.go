package shards

import (
	"odradek/core/errcode"
	"odradek/core/record"
)

// obsolete is a prefix of a shard's log that later records replace.
type obsolete struct {
	below      record.Offset
	replacedAt record.Offset // the log end when the machine reported the prefix
}

// prune handles Out.Obsolete. If the prefix cannot be deleted yet, the machine's next report deletes it.
func (h *Host) prune(s *Shard, below record.Offset) {
	if s.partial || s.Rep.Failed() != errcode.None {
		return
	}
	if h.deleteObsolete(s) {
		s.obsolete = obsolete{below, s.Rep.Ends.Log}
		h.deleteObsolete(s)
	}
}

// deleteObsolete deletes the prefix once its replacement survives both a failover and a power loss. It reports whether
// the prefix is gone. As with retention, a crash can bring part of it back, which does not change the replayed state.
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
	if rep.Retain(o.below) {
		h.replica.DeleteFiles(rep, o.below)
	}
	if !rep.BeginsDurably(o.below) { // or recovery would distrust the trimmed leader epochs and scan the whole log
		h.replica.CheckpointLogStart(rep.ID, o.below)
		h.replica.WantLogStart(rep)
	}
	h.replica.StartMoved(rep)
	return true
}
