package follower

import (
	"odradek/core/record"
	"odradek/core/replica"
)

// leaderStart is the lowest log start offset that a leader has reported in one epoch while deletions were paused.
type leaderStart struct {
	known  bool
	epoch  record.Epoch
	offset record.Offset
}

// observe records a report, and returns whether the leader has advanced its log start since an earlier one.
func (s *leaderStart) observe(epoch record.Epoch, offset record.Offset) (advanced bool) {
	if s.known && s.epoch == epoch && offset > s.offset {
		return true
	}
	*s = leaderStart{true, epoch, offset}
	return false
}

// keepsStart reports whether a follower must keep its records below the leader's log start. Older metadata may not know
// that the topic is tiered. The leader then reports the start of its local segments, and the follower may have the only
// copy of objects that the store has lost. A log start that advances during the pause is a deliberate deletion.
func (f *Follower) keepsStart(rep *replica.Replica, start record.Offset) bool {
	if !f.remote.Enabled() || !f.DeletionsPaused() {
		return false
	}
	advanced := f.state(rep.ID).leaderStart.observe(rep.Assigned().LeaderEpoch, start)
	return !advanced && rep.Start < min(start, rep.Ends.Log)
}
