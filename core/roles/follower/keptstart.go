package follower

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// leaderStart tracks the log start offset that a leader reports during one epoch.
type leaderStart struct {
	known          bool
	epoch          record.Epoch
	lowest, latest record.Offset
}

// observe records a report, and returns whether the leader has advanced its log start since an earlier one.
func (s *leaderStart) observe(epoch record.Epoch, offset record.Offset) (advanced bool) {
	if !s.known || s.epoch != epoch {
		*s = leaderStart{known: true, epoch: epoch, lowest: offset}
	}
	s.lowest, s.latest = min(s.lowest, offset), offset
	return offset > s.lowest
}

// keepsStart reports whether a follower must keep its records below the leader's log start. Older metadata may not know
// that the topic is tiered. The leader then reports the start of its local segments, and the follower may have the only
// copy of objects that the store has lost. A log start that advances within an epoch is a deliberate deletion.
func (f *Follower) keepsStart(rep *replica.Replica, start record.Offset) bool {
	if !f.remote.Enabled() {
		return false
	}
	advanced := f.state(rep.ID).leaderStart.observe(rep.Assigned().LeaderEpoch, start)
	keeps := !advanced && rep.Start < min(start, rep.Ends.Log) && f.KeepsLogStarts()
	f.hasKeptStart = f.hasKeptStart || keeps
	return keeps
}

// ConfigsChanged applies the leaders' log starts when the pause ends, because a fetch session does not repeat them.
func (f *Follower) ConfigsChanged() {
	if !f.hasKeptStart || f.KeepsLogStarts() {
		return
	}
	f.hasKeptStart = false
	for _, id := range replica.SortedIDs(f.states) {
		rep, s := f.replica.Replicas[id], f.states[id].leaderStart
		if rep != nil && s.known && s.epoch == rep.Assigned().LeaderEpoch && rep.Following() && !rep.Cutting() &&
			rep.Failed() == errcode.None && s.latest <= rep.Ends.Log {
			f.followStart(rep, s.latest)
		}
	}
}
