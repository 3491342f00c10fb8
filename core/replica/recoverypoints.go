package replica

import (
	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// All data below a recovery point is durable, along with the state that recovery would otherwise rebuild from the log
// (decision 4). A pass requests a Checkpoint of each partition that has new records, at the pace that
// checkpointpace.go sets. The directory's checkpoint file is stored during a long pass, and at the end of each.

const (
	// CheckpointsPerStep limits the partitions that one Step visits, because each Checkpoint copies the partition's
	// state.
	CheckpointsPerStep = 64
	// checkpointProducers is the number of producer states that cost as much to copy as one partition.
	checkpointProducers = 1024
	// checkpointBytes is the amount of appended data that triggers a pass before its timer. It limits the data that
	// recovery must read.
	checkpointBytes = 2 << 30
	// manyProducers is the number of producers from which their snapshot dominates the cost of a Checkpoint.
	manyProducers = 32
	// snapshotBytesPerProducer is the size of a producer's five entries in a snapshot.
	snapshotBytesPerProducer = 230
)

// StartCheckpoints schedules the first passes. It is called when all logs are recovered and the node starts to serve.
func (l *Logs) StartCheckpoints() {
	l.After(env.Key(env.TimerPoints, 0), l.Config.RecoveryPointMs)
	l.After(env.Key(env.TimerMarks, 0), l.Config.HighWatermarkMs)
}

// PointsDue starts a pass in each directory that has none running.
func (l *Logs) PointsDue() {
	for i := range l.logdir.Dirs {
		l.logdir.Dirs[i].EndInterval()
		l.BeginPass(&l.logdir.Dirs[i], false)
		l.resumePass(&l.logdir.Dirs[i])
	}
	l.After(env.Key(env.TimerPoints, 0), l.Config.RecoveryPointMs)
}

// BeginPass starts a pass in a directory, unless one is running.
func (l *Logs) BeginPass(d *logdir.DirState, closing bool) {
	if d.BeginPassAt(closing, l.NowMs()) {
		l.passesPending = true
		l.visitLargestFirst(&d.Pass)
	}
}

// countAppendedBytes accounts for bytes that are appended to a directory.
func (l *Logs) countAppendedBytes(dir stream.DirID, bytes int64) {
	d := &l.logdir.Dirs[dir]
	if d.Append(bytes) >= l.Config.Limits.Bytes(checkpointBytes) ||
		l.Config.Limits.Chooses(limit.EarlyCheckpoint, int64(l.Now.Mono)) {
		l.BeginPass(d, false)
	}
	l.resumePass(d)
}

// resumePass makes the current step continue the directory's pass, if that may visit another partition.
func (l *Logs) resumePass(d *logdir.DirState) {
	l.passesPending = l.passesPending || l.canAdvance(d)
}

// PassSlice requests the next Checkpoints, within a budget of about n partitions.
func (l *Logs) PassSlice(n int) {
	if !l.passesPending {
		return
	}
	l.passesPending = false
	for i := range l.logdir.Dirs {
		d := &l.logdir.Dirs[i]
		for n > 0 && l.canAdvance(d) {
			n -= 1 + l.maybeCheckpoint(stream.DirID(i))/checkpointProducers
		}
		if l.canAdvance(d) {
			l.passesPending = true
			return
		}
		l.maybeEndPass(stream.DirID(i))
	}
}

// needsCheckpoint reports whether a Checkpoint would advance the recovery point, and would write less producer state
// than it saves a recovery from reading. Only periodic passes sync the partitions without fsync.
func (r *Replica) needsCheckpoint(periodic bool) bool {
	end := r.Ends.Durable
	if !r.Durable() {
		end = r.Ends.Written
	}
	if r.Cutting() || !r.Durable() && !periodic || r.limitToIntact(end) <= r.Point {
		return false
	}
	producers := int64(r.Producers.Len())
	return producers < manyProducers || int64(end-r.Point) >= producers ||
		r.newBytes >= producers*snapshotBytesPerProducer
}

// maybeCheckpoint requests a Checkpoint of the next partition if that would move its recovery point. It returns the
// number of producers in the copied state.
func (l *Logs) maybeCheckpoint(dir stream.DirID) (producers int) {
	p := &l.logdir.Dirs[dir].Pass
	id, _ := p.Next()
	rep, ok := l.Replicas[id]
	if !ok || rep.checkpointing || !rep.isOnline() || rep.Dir != dir || l.Moves.Of(id).Swaps() {
		return 0
	}
	corrupt := l.hasUncheckpointedCorruption(rep)
	if !p.Closing && !corrupt && !rep.needsCheckpoint(p.Periodic) {
		rep.skips = skips{}
		return 0
	}
	if !p.Closing && l.skipSmallCheckpoint(rep) {
		return 0
	}
	if corrupt {
		l.closeAffectedSegment(rep)
	}
	op := contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: id, Generation: rep.Generation, State: rep.state(),
		Close: p.Closing}
	l.Effects.Disk = append(l.Effects.Disk, op)
	rep.checkpointing, rep.newBytes, rep.closedBelow = true, 0, rep.activeBase()
	rep.skips = skips{}
	p.Await()
	return len(op.State.Producers)
}

// OnCheckpointed advances a recovery point. It does not do so during a truncation, which has lowered the checkpointed
// offsets and needs them to stay low.
func (l *Logs) OnCheckpointed(id stream.ID, g stream.Generation, upTo record.Offset) {
	rep, ok := l.Replicas[id]
	if !ok || !rep.checkpointing {
		return
	}
	rep.checkpointing = false
	d := &l.logdir.Dirs[rep.Dir]
	if point := rep.limitToIntact(upTo); g == rep.Generation && !rep.Cutting() && point > rep.Point {
		rep.Point = point
		rep.skips = skips{left: maxSkips, point: point}
		l.logdir.Files.Outdated(rep.Dir, checkpoint.RecoveryPoints)
	}
	if g == rep.Generation {
		l.lowerPointToCorruption(rep)
	}
	l.CheckpointCorruption(rep) // it may have been found after the request
	d.Pass.Received()
	l.storePointsEarly(rep.Dir)
	l.maybeEndPass(rep.Dir)
}

// maybeEndPass stores the recovery points once all Checkpoints of a pass have completed.
func (l *Logs) maybeEndPass(dir stream.DirID) {
	d := &l.logdir.Dirs[dir]
	if !d.EndPass() {
		l.resumePass(d)
		return
	}
	l.logdir.Files.WantOutdated(dir, checkpoint.RecoveryPoints)
	if l.nextPassIsDue(d) && l.Stop == env.Serving {
		l.BeginPass(d, false)
	}
}
