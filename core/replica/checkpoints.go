package replica

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// add enters a replica that was opened.
func (l *Logs) add(rep *Replica) {
	l.Replicas[rep.ID] = rep
	rep.indexInDir = l.logdir.Dirs[rep.Dir].Add(rep.ID)
	l.logdir.Files.Outdated(rep.Dir, checkpoint.RecoveryPoints)
	l.logdir.Files.Outdated(rep.Dir, checkpoint.HighWatermarks)
}

// Remove takes out a replica that is gone.
func (l *Logs) Remove(rep *Replica) {
	delete(l.Replicas, rep.ID)
	l.producers.Entries -= rep.countedProducers
	delete(l.LogStartCheckpoints, rep.ID)
	delete(l.roleWaits, rep.ID)
	l.logdir.ForgetRole(rep.ID)
	if m := l.Moves.Of(rep.ID); m != nil {
		l.WithdrawMove(m)
	}
	l.leaveDir(rep)
	if l.Config.IgnoreCase {
		l.RetryDeferred() // one of them may have collided with this replica
	}
}

// leaveDir takes a replica out of its directory.
func (l *Logs) leaveDir(rep *Replica) {
	d := &l.logdir.Dirs[rep.Dir]
	if moved, ok := d.Remove(rep.indexInDir); ok {
		l.Replicas[moved].indexInDir = rep.indexInDir
	}
	l.logdir.Files.Removed(rep.Dir, rep.Topic, rep.listed)
	if rep.checkpointing {
		d.Pass.Received()
		l.maybeEndPass(rep.Dir)
	}
}

// MustWait reports whether a partition that is not here yet cannot be made now, because a file may
// name one of its name, a folder of that name is changing its place, or nothing of the metadata is
// durable here: others may have committed it, and a power loss would leave the folder beside an
// empty metadata log; or its directory lacks the space. It is made later.
func (l *Logs) MustWait(id stream.ID, t *image.Topic, dir stream.DirID) bool {
	if l.collidesByCase(id, t) {
		l.logdir.Files.Defer(dir, id)
		return true
	}
	wait := l.logdir.Files.MayHaveOldEntry(dir, t.Name) || !l.metadata.SurvivesStart() || l.Moves.Renames(t.Name)
	if !wait && !l.hasSpaceToCreate(t.Name, dir) {
		l.SetOffline(id, true) // clients get KAFKA_STORAGE_ERROR, which names the cause
		wait = true
	}
	if wait {
		l.logdir.Files.Defer(dir, id)
	}
	return wait
}

// RetryDeferred looks again at partitions that waited for something else than a file.
func (l *Logs) RetryDeferred() {
	for i := range l.logdir.Dirs {
		l.QueueChanges(l.logdir.Files.TakeDeferred(stream.DirID(i))...)
	}
}

// canStore reports whether a file is to be built: when all logs are known, for one that lacked a
// log would take its entry away.
func (l *Logs) canStore() bool { return l.logdir.Files.Due() && l.Unopened == 0 }

// StoreSlice builds the files that are wanted, looking at up to n partitions.
func (l *Logs) StoreSlice(n int) {
	if !l.canStore() {
		return
	}
	for b := range l.logdir.Files.Builds {
		if !b.Begun {
			b.Begun, b.Left = true, l.listable(b.Dir, b.Kind)
		}
		n -= l.build(b, n)
	}
}

// listable returns the partitions that a file may have entries of; build passes over those of other
// directories.
func (l *Logs) listable(dir stream.DirID, k checkpoint.Kind) []stream.ID {
	if k != checkpoint.LogStarts {
		return slices.Concat(l.logdir.Dirs[dir].Replicas, SortedIDs(l.Opened), SortedIDs(l.departed))
	}
	return append(SortedIDs(l.LogStartCheckpoints), SortedIDs(l.Opened)...) // few
}

// build looks at up to n partitions and returns how many; after the last one the file leaves.
func (l *Logs) build(b *checkpoint.Build, n int) int {
	n = min(n, len(b.Left))
	for _, id := range b.Left[:n] {
		if o, found := l.Opened[id]; found && o.Dir == b.Dir {
			if at, ok := recovered(o, b.Kind); ok {
				b.Add(o.Topic, id.Partition, at)
			}
			continue
		}
		rep, ok := l.Replicas[id]
		if !ok {
			l.listDeparted(b, id)
			continue
		}
		if rep.Dir != b.Dir {
			l.listCopy(b, rep)
			continue
		}
		if at, ok := l.checkpointed(rep, b.Kind); ok {
			b.Add(rep.Topic, id.Partition, at)
			rep.listed.Add(b.Kind)
		}
	}
	if b.Left = b.Left[n:]; len(b.Left) > 0 {
		return n
	}
	if b.Kind == checkpoint.RecoveryPoints && b.Dir == contract.MetadataDir && l.metadata.Point > 0 {
		b.Add(stream.MetadataName, 0, l.metadata.Point)
	}
	l.Effects.Stores = append(l.Effects.Stores, l.logdir.Files.Finish(b))
	return n
}

// recovered returns what a file says of a log that is not assigned yet: what it said before, as far
// as recovery found that to be so.
func recovered(o *contract.Opened, k checkpoint.Kind) (record.Offset, bool) {
	switch {
	case k == checkpoint.LogStarts:
		return o.LogStart, startNeedsCheckpoint(o)
	case k == checkpoint.HighWatermarks:
		return o.HighWatermark, true
	case k == checkpoint.Cleaned:
		return o.Cleaned, o.Cleaned > 0
	case o.Damage != "":
		return o.RecoveryPoint, true
	case len(o.Lost) > 0:
		return min(o.RecoveryPoint, o.LogEnd, o.Lost[0].From), true
	}
	return min(o.RecoveryPoint, o.LogEnd), true
}

// checkpointed returns what a file says of a replica, if anything.
func (l *Logs) checkpointed(rep *Replica, k checkpoint.Kind) (record.Offset, bool) {
	switch k {
	case checkpoint.RecoveryPoints:
		return rep.Point, true
	case checkpoint.Cleaned:
		return rep.Cleaned, rep.Cleaned > 0
	case checkpoint.HighWatermarks:
		if rep.Cutting() {
			return rep.Floor, true
		}
		return max(rep.Floor, min(rep.HighWatermark(), rep.Ends.Durable)), true
	}
	start, ok := l.LogStartCheckpoints[rep.ID]
	if ok && rep.BeginsDurably(start) { // the first segment shows the start without an entry
		delete(l.LogStartCheckpoints, rep.ID)
		return 0, false
	}
	return start, ok
}

// CheckpointStored looks again at partitions that waited for a file.
func (l *Logs) CheckpointStored(slot contract.Slot, version uint64) {
	l.logdir.Files.Stored(slot, version)
	l.QueueChanges(l.logdir.Files.TakeDeferred(slot.Dir)...)
}

// MarksDue writes the high watermarks of the directories in which one has moved.
func (l *Logs) MarksDue() {
	for i := range l.logdir.Dirs {
		l.logdir.Files.WantOutdated(stream.DirID(i), checkpoint.HighWatermarks)
	}
	l.After(env.Key(env.TimerMarks, 0), l.Config.HighWatermarkMs)
}
