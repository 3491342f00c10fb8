package replica

import (
	"slices"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/stream"
)

// newPartitionBytes is an estimate of the disk space that an empty partition takes.
const newPartitionBytes = 16 << 10

// hasSpaceToCreate reports whether a partition of a topic may be created in a directory now. If it
// may not, the next measurement of free space retries it.
func (l *Logs) hasSpaceToCreate(topic string, dir stream.DirID) bool {
	floor := int64(logdir.CreateFloor)
	if config.InternalTopic(topic) {
		floor = logdir.TransactionFloor
	}
	ok := l.logdir.Dirs[dir].Leaves(floor, newPartitionBytes)
	l.waitsForSpace = l.waitsForSpace || !ok
	return ok
}

// SpaceMeasured retries the partitions that could not be created. If the directory is full, it also deletes two kinds
// of files early: deleted segments that wait for file.delete.delay.ms, and compacted segments that wait for the end of
// their log to be committed.
func (l *Logs) SpaceMeasured(dir stream.DirID) {
	if l.Stop != env.Serving {
		return
	}
	if l.waitsForSpace {
		l.waitsForSpace = false
		l.RetryDeferred()
	}
	d := &l.logdir.Dirs[dir]
	if !d.Full || d.Failed {
		return
	}
	var purges []uint64
	for id, p := range l.delayedPurges { // any order: sorted below
		if rep, ok := l.Replicas[p.stream]; ok && rep.Dir == dir {
			purges = append(purges, id)
		}
	}
	slices.Sort(purges)
	for _, id := range purges {
		l.Timers.Cancel(env.Key(env.TimerPurge, id))
		l.PurgeDue(id)
	}
	for _, id := range d.Replicas {
		if run := l.Replicas[id].run; run != nil && len(run.held) > 0 {
			l.DiscardCleaning(id)
		}
	}
}
