package replica

import (
	"odradek/core/checkpoint"
	"odradek/core/relocate"
	"odradek/core/stream"
)

// What a move between directories means for a log and for checkpoint files. From the moment at
// which a copy may take over, both directories say where the log starts: whichever a start finds it
// in, deleted records do not come back.

// DirVersion is a version of a directory's checkpoint of log starts.
type DirVersion struct {
	Dir     stream.DirID
	Version uint64
}

// WantLogStart has a log's start written wherever a start may find the log, and returns which files
// say it.
func (l *Logs) WantLogStart(rep *Replica) []DirVersion {
	files := []DirVersion{{rep.Dir, l.logdir.Files.Want(rep.Dir, checkpoint.LogStarts)}}
	if m := l.Moves.Of(rep.ID); m.Bound() {
		l.WantLogStartOfCopy(rep.ID)
		files = append(files, DirVersion{m.Dir, m.Starts})
	}
	return files
}

// WantLogStartOfCopy has it written in the directory to which the log moves, if it does.
func (l *Logs) WantLogStartOfCopy(id stream.ID) {
	if m := l.Moves.Of(id); m.Bound() {
		m.Starts = l.logdir.Files.Want(m.Dir, checkpoint.LogStarts)
	}
}

// listCopy enters the start of a log in a file of the directory to which it moves.
func (l *Logs) listCopy(b *checkpoint.Build, rep *Replica) {
	if m := l.Moves.Of(rep.ID); b.Kind == checkpoint.LogStarts && m.Bound() && m.Dir == b.Dir {
		if start, ok := l.LogStartCheckpoints[rep.ID]; ok {
			b.Add(rep.Topic, rep.ID.Partition, start)
		}
	}
}

// WithdrawMove gives a move up.
func (l *Logs) WithdrawMove(m *relocate.Move) {
	if m.Bound() {
		var listed checkpoint.Set
		listed.Add(checkpoint.LogStarts)
		l.logdir.Files.Removed(m.Dir, m.Topic, listed)
	}
	l.Moves.Withdraw(m)
}

// Steady reports whether a log's files stay as they are, but for what is appended and deleted.
func (r *Replica) Steady() bool {
	return r.stands() && !r.Cutting() && !r.checkpointing && r.run == nil && len(r.Lost) == 0
}

// Arrive enters that a log lies in another directory. All of it is durable there, so its recovery
// point holds.
func (l *Logs) Arrive(rep *Replica, dir stream.DirID) {
	l.leaveDir(rep)
	rep.Dir, rep.listed = dir, 0
	rep.listed.Add(checkpoint.LogStarts)
	l.add(rep)
	l.moveRole(rep)
	if rep.Start > 0 { // the file may say it: a cut below has to know
		l.CheckpointLogStart(rep.ID, max(rep.Start, l.LogStartCheckpoints[rep.ID]))
	}
	for k := range checkpoint.Kinds {
		l.logdir.Files.Want(dir, k)
	}
}

// Name names a replica as clients do.
func (r *Replica) Name() relocate.Partition {
	return relocate.Partition{Topic: r.Topic, Number: r.ID.Partition}
}

// WishedDir returns the directory in which somebody has asked a new replica to lie, if it stands
// and is not full.
func (l *Logs) WishedDir(topic string, partition int32) (stream.DirID, bool) {
	dir, ok := l.Moves.Wished(relocate.Partition{Topic: topic, Number: partition})
	return dir, ok && !l.logdir.Dirs[dir].Failed && !l.logdir.Dirs[dir].Full
}

// TakeWished returns the replicas that have come since the last call and have such a wish.
func (l *Logs) TakeWished() []stream.ID {
	ids := l.wished
	l.wished = nil
	return ids
}
