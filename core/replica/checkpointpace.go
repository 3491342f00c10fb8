package replica

import (
	"odradek/core/logdir"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// The syncs of a Checkpoint compete with those that producers wait for. A pass therefore spreads its Checkpoints, and
// skips the small ones, as far as that does not lengthen the recovery after a crash (design record 118).

const (
	// pacedCheckpoints is the number of Checkpoints in progress in a directory whose pass is on schedule.
	pacedCheckpoints = 2
	// maxCheckpoints is that number for a late pass. A partition's appends wait for the beginning of its Checkpoint, so
	// few of those may be queued.
	maxCheckpoints = 64
	// smallCheckpointBytes is the amount of new data that recovery reads in a small fraction of the time that it needs
	// for the partition anyway.
	smallCheckpointBytes = 64 << 10
	// maxSkips is the number of consecutive passes that may skip a partition.
	maxSkips = 9
)

// skips tracks whether a pass may skip a partition. The zero value allows no skip. It applies until the first
// Checkpoint has completed, because the size of the recovered data is unknown, and after a pass without new data.
type skips struct {
	left     int           // the number of passes that may still skip it
	point    record.Offset // the result of the last Checkpoint; newBytes does not count the data above a lowered point
	newBytes int64         // Replica.newBytes at the last skip
}

// canAdvance reports whether the directory's pass may visit another partition now.
func (l *Logs) canAdvance(d *logdir.DirState) bool {
	limits, inProgress := l.Config.Limits, d.Pass.InProgress()
	switch {
	case d.Pass.Done():
		return false
	case d.Pass.Closing:
		return true
	case inProgress >= limits.Of(maxCheckpoints):
		return false
	case inProgress < pacedCheckpoints:
		return true
	}
	return d.PassIsLate(l.NowMs(), l.Config.RecoveryPointMs, limits.Bytes(checkpointBytes))
}

// visitLargestFirst orders a new pass by the partitions' new data. A pass that is on schedule has then always covered
// at least as large a share of that data as of the partitions, so the data that a recovery must read does not grow.
func (l *Logs) visitLargestFirst(p *logdir.Pass) {
	if p.Closing {
		return
	}
	small := l.Config.Limits.Bytes(smallCheckpointBytes)
	p.SortBySize(func(id stream.ID) int64 {
		if rep := l.Replicas[id]; rep != nil {
			return rep.newBytes / small
		}
		return 0
	})
}

// storePointsEarly stores the recovery points during a long pass, so that they do not have to wait for its end.
func (l *Logs) storePointsEarly(dir stream.DirID) {
	p := &l.logdir.Dirs[dir].Pass
	if p.Closing {
		return
	}
	if p.TakeStoreTurn(l.Config.Limits.Of(maxCheckpoints)) {
		l.logdir.Files.WantOutdated(dir, checkpoint.RecoveryPoints)
	}
}

// nextPassIsDue reports whether a pass became due while the previous one was running.
func (l *Logs) nextPassIsDue(d *logdir.DirState) bool {
	return d.IntervalOver() || d.Appended() >= l.Config.Limits.Bytes(checkpointBytes)
}

// skipSmallCheckpoint reports whether the pass skips a partition that needs a Checkpoint, and counts the skip.
func (l *Logs) skipSmallCheckpoint(rep *Replica) bool {
	if rep.skips.left == 0 {
		return false
	}
	// Without fsync, the Checkpoint is what makes the records durable.
	onlyShortensRecovery := rep.Durable() && len(rep.Lost) == 0
	small := rep.Point == rep.skips.point && rep.newBytes < l.Config.Limits.Bytes(smallCheckpointBytes)
	// Recovery would find new data in such a partition even after a Checkpoint, so a skip adds only bytes to its work.
	stillReceives := rep.newBytes > rep.skips.newBytes
	if !onlyShortensRecovery || !small || !stillReceives {
		return false
	}
	rep.skips.left--
	rep.skips.newBytes = rep.newBytes
	return true
}
