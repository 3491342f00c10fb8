package replica

import (
	"odradek/core/logdir/checkpoint"
	"odradek/core/replica/relocate"
	"odradek/core/stream"
)

// This file maintains logs and checkpoint files during a move between log directories. Once a copy may replace the log,
// both directories checkpoint the log start offset. Deleted records then stay deleted, whichever directory recovery
// finds the log in.

// WantLogStart schedules the log start checkpoint of a replica's directory, and of the target of its move.
func (l *Logs) WantLogStart(rep *Replica) {
	l.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)
	l.WantLogStartOfCopy(rep.ID)
}

// WantLogStartOfCopy schedules the log start checkpoint in the target directory of a move, if the copy may replace the
// log.
func (l *Logs) WantLogStartOfCopy(id stream.ID) {
	if m := l.Moves.Of(id); m.Bound() {
		m.Starts = l.logdir.Files.Want(m.Dir, checkpoint.LogStarts)
	}
}

// listCopy adds a log's start offset to the checkpoint of its target directory.
func (l *Logs) listCopy(b *checkpoint.Build, rep *Replica) {
	if m := l.Moves.Of(rep.ID); b.Kind == checkpoint.LogStarts && m.Bound() && m.Dir == b.Dir {
		if start, ok := l.LogStartCheckpoints[rep.ID]; ok {
			b.Add(rep.Topic, rep.ID.Partition, start)
		}
	}
}

// WithdrawMove aborts a move.
func (l *Logs) WithdrawMove(m *relocate.Move) {
	if m.Bound() {
		var listed checkpoint.Set
		listed.Add(checkpoint.LogStarts)
		l.logdir.Files.Removed(m.Dir, m.Topic, listed)
		// The target never listed the log, so recovery could not tell that its entry is stale.
		l.logdir.Files.WantOutdated(m.Dir, checkpoint.LogStarts)
	}
	l.Moves.Withdraw(m)
}

// Steady reports whether only appends and deletions can currently change the log's files.
func (r *Replica) Steady() bool {
	return r.isOnline() && !r.Cutting() && !r.checkpointing && r.run == nil && len(r.Lost) == 0
}

// Arrive switches a replica to its new directory. The copy is fully durable, so the recovery point remains valid.
func (l *Logs) Arrive(rep *Replica, dir stream.DirID) {
	l.leaveDir(rep)
	rep.Dir, rep.listed = dir, 0
	rep.listed.Add(checkpoint.LogStarts)
	l.add(rep)
	l.moveRole(rep)
	if rep.Start > 0 { // a later truncation must know that the file may have an entry
		l.CheckpointLogStart(rep.ID, max(rep.Start, l.LogStartCheckpoints[rep.ID]))
	}
	for k := range checkpoint.Kinds {
		l.logdir.Files.Want(dir, k)
	}
}

// Name returns the topic name and partition number of the replica.
func (r *Replica) Name() relocate.Partition {
	return relocate.Partition{Topic: r.Topic, Number: r.ID.Partition}
}

// RequestedDir returns the directory that was requested for a new replica, if it is online and not full.
func (l *Logs) RequestedDir(topic string, partition int32) (stream.DirID, bool) {
	dir, ok := l.Moves.RequestedDir(relocate.Partition{Topic: topic, Number: partition})
	return dir, ok && !l.logdir.Dirs[dir].Failed && !l.logdir.Dirs[dir].Full
}

// TakeWithRequestedDir returns the replicas that were created since the last call and have a requested directory.
func (l *Logs) TakeWithRequestedDir() []stream.ID {
	ids := l.withRequestedDir
	l.withRequestedDir = nil
	return ids
}
