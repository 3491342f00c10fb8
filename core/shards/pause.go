package shards

import (
	"math"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/replica"
)

// A restore point pauses the transaction coordinators. They keep appending, but nothing that they append from then on
// counts as committed: no response reveals it, and no marker is sent for it. Earlier decisions still get their markers.

// unpaused is the limit of a shard that is not paused.
const unpaused record.Offset = math.MaxInt64

// committed returns the offset below which a shard's records may take effect.
func (s *Shard) committed() record.Offset { return min(s.Rep.HighWatermark(), s.limit) }

// PauseTransactions pauses the transaction coordinators at their present log ends.
func (h *Host) PauseTransactions() {
	for _, s := range h.Shards(config.TransactionCoordinator) {
		s.limit = s.Rep.Ends.Log
	}
}

// PausedAt returns the log end at which the coordinator of a replica has paused.
func (h *Host) PausedAt(rep *replica.Replica) record.Offset {
	if s, _ := rep.Listener.(*Shard); s != nil && s.limit != unpaused {
		return s.limit
	}
	return unpaused // the coordinator was loaded again, so the point never gets this cut
}

// ResumeTransactions ends the pause.
func (h *Host) ResumeTransactions() {
	for _, s := range h.Shards(config.TransactionCoordinator) {
		s.limit = unpaused
		h.shardCommitted(s)
	}
}
