package replica

import (
	"slices"

	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// A leader confirms DeleteRecords when its followers report the new log start. A follower therefore reports only an
// offset that a crash cannot take back.

// unstoredStart is a follower's log start that waits for checkpoint files.
type unstoredStart struct {
	stored, next record.Offset
	files        []DirVersion
}

func (r *Replica) reportedStart() record.Offset {
	if r.unstoredStart != nil {
		return min(r.Start, r.unstoredStart.stored)
	}
	return r.Start
}

// StoreFollowerStart checkpoints a follower's log start, which was at before.
func (l *Logs) StoreFollowerStart(rep *Replica, before, start record.Offset) {
	l.CheckpointLogStart(rep.ID, start)
	files := l.WantLogStart(rep)
	if rep.unstoredStart == nil {
		rep.unstoredStart = &unstoredStart{stored: before, next: start, files: files}
		l.unstoredStarts = append(l.unstoredStarts, rep.ID)
	}
}

// reportStoredStarts tells the leaders of the log starts that no longer wait for a checkpoint file.
func (l *Logs) reportStoredStarts() {
	isPending := func(f DirVersion) bool {
		return !l.logdir.Dirs[f.Dir].Failed && !l.logdir.Files.IsStored(f.Dir, checkpoint.LogStarts, f.Version)
	}
	l.unstoredStarts = slices.DeleteFunc(l.unstoredStarts, func(id stream.ID) bool {
		rep := l.Replicas[id]
		if rep == nil || rep.unstoredStart == nil || !rep.isOnline() {
			return true
		}
		switch u := rep.unstoredStart; {
		case slices.ContainsFunc(u.files, isPending):
			return false
		case rep.Start > u.next: // It has advanced again.
			*u = unstoredStart{stored: u.next, next: rep.Start, files: l.WantLogStart(rep)}
		default:
			rep.unstoredStart = nil
		}
		if l.Fetchers.Copies(id) {
			l.Fetchers.Advance(rep.Position())
		}
		return rep.unstoredStart == nil
	})
}
