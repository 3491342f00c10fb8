package shards

import (
	"math"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/replica"
)

// A restore point pauses the transaction coordinators. They continue to append, but the new records are treated as
// uncommitted: no response reflects them, and no markers are sent for them. Markers are still sent for earlier
// decisions.

// unpaused is the limit of a coordinator that is not paused.
const unpaused record.Offset = math.MaxInt64

// committed returns the offset below which a coordinator's records may take effect.
func (s *Shard) committed() record.Offset { return min(s.Rep.HighWatermark(), s.limit) }

// PauseTransactions pauses the transaction coordinators at their current log end offsets.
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
	return unpaused // the coordinator was reloaded, so the restore point cannot complete
}

// ResumeTransactions ends the pause.
func (h *Host) ResumeTransactions() {
	for _, s := range h.Shards(config.TransactionCoordinator) {
		s.limit = unpaused
		h.releaseCommitted(s)
	}
}
