package replica

import (
	"odradek/core/checkpoint"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/stream"
)

// Recovery points (decision 4): everything below one is on disk for good, with what recovery would
// otherwise have to read the log for. A pass asks the disk for a Checkpoint of each durable
// partition that was appended to; when all have come, the directory's file is stored.

const (
	// CheckpointsPerStep bounds the partitions that one Step looks at: each Checkpoint carries a
	// copy of the partition's state.
	CheckpointsPerStep = 64
	// checkpointProducers is how many producers' states cost as much as a partition.
	checkpointProducers = 1024
	// checkpointBytes is how much a directory is given before recovery points move, whatever the
	// time: it bounds what a start has to read.
	checkpointBytes = 2 << 30
)

// StartCheckpoints sets the first passes. They begin when the node serves, which is when all logs
// are known.
func (l *Logs) StartCheckpoints() {
	l.After(env.Key(env.TimerPoints, 0), l.Config.RecoveryPointMs)
	l.After(env.Key(env.TimerMarks, 0), l.Config.HighWatermarkMs)
}

// PointsDue begins a pass in each directory where none is under way.
func (l *Logs) PointsDue() {
	for i := range l.logdir.Dirs {
		l.BeginPass(&l.logdir.Dirs[i], false)
	}
	l.After(env.Key(env.TimerPoints, 0), l.Config.RecoveryPointMs)
}

// BeginPass begins a pass in a directory, unless one is under way.
func (l *Logs) BeginPass(d *logdir.DirState, closing bool) {
	if d.BeginPass(closing) {
		l.passesPending = true
	}
}

// debit enters bytes that a directory is given.
func (l *Logs) debit(dir stream.DirID, bytes int64) {
	if d := &l.logdir.Dirs[dir]; d.Append(bytes) >= l.Config.Limits.Bytes(checkpointBytes) {
		l.BeginPass(d, false)
	}
}

// PassSlice asks for the next Checkpoints, at a cost of about n partitions.
func (l *Logs) PassSlice(n int) {
	if !l.passesPending {
		return
	}
	l.passesPending = false
	for i := range l.logdir.Dirs {
		p := &l.logdir.Dirs[i].Pass
		for n > 0 && !p.Done() {
			n -= 1 + l.maybeCheckpoint(stream.DirID(i))/checkpointProducers
		}
		if !p.Done() {
			l.passesPending = true
			return
		}
		l.maybeEndPass(stream.DirID(i))
	}
}

// maybeCheckpoint asks for a Checkpoint of the pass's next partition if that moves its recovery
// point, and returns how many producers its state holds.
func (l *Logs) maybeCheckpoint(dir stream.DirID) (producers int) {
	p := &l.logdir.Dirs[dir].Pass
	id, _ := p.Next()
	rep, ok := l.Replicas[id]
	if !ok || !p.Closing && !rep.pointMoves() || !rep.stands() || rep.Dir != dir || l.Moves.Of(id).Swaps() {
		return 0
	}
	op := contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: id, Generation: rep.Generation, State: rep.state(),
		Close: p.Closing}
	l.Effects.Disk = append(l.Effects.Disk, op)
	rep.checkpointing = true
	p.Await()
	return len(op.State.Producers)
}

// OnCheckpointed moves a recovery point, but not while the log is being truncated: what the files
// say less of by then must not come back into them before that is done.
func (l *Logs) OnCheckpointed(id stream.ID, g stream.Generation, upTo record.Offset) {
	rep, ok := l.Replicas[id]
	if !ok || !rep.checkpointing {
		return
	}
	rep.checkpointing = false
	d := &l.logdir.Dirs[rep.Dir]
	if point := rep.sound(upTo); g == rep.Generation && !rep.Cutting() && point > rep.Point {
		rep.Point = point
		l.logdir.Files.Outdated(rep.Dir, checkpoint.RecoveryPoints)
	}
	d.Pass.Received()
	l.maybeEndPass(rep.Dir)
}

// maybeEndPass stores the recovery points when all that a pass asked for has come.
func (l *Logs) maybeEndPass(dir stream.DirID) {
	d := &l.logdir.Dirs[dir]
	if !d.EndPass() {
		return
	}
	l.logdir.Files.WantOutdated(dir, checkpoint.RecoveryPoints)
	if d.Appended() >= l.Config.Limits.Bytes(checkpointBytes) && l.Stop == env.Serving {
		l.BeginPass(d, false)
	}
}
