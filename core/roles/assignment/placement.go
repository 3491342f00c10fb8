package assignment

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// Place chooses a log directory for each new partition of this node before the records that create it are appended. The
// metadata log therefore always records where a partition is stored. A partition whose directory is missing goes
// offline and is never recreated elsewhere.
func (a *Assigner) Place(img *image.Image, records []image.Record) {
	registered, _ := img.Broker(a.Self)
	for _, r := range records {
		p, ok := r.(*image.PartitionRecord)
		if !ok {
			continue
		}
		at := slices.Index(p.Replicas, a.Self)
		if at < 0 {
			continue
		}
		dir := a.nextLogDir()
		if len(p.Directories) > at { // older metadata versions record no directories
			p.Directories[at] = a.logdir.Dirs[dir].ID
			// The previous process may have registered the directory as offline. In that case, this process reports the
			// assignment later.
			if registered != nil && !image.DirOnline(p.Directories[at], registered.LogDirs) {
				p.Directories[at] = image.DirUnassigned
				continue
			}
		}
		if a.plannedDirs == nil {
			a.plannedDirs = map[stream.ID]stream.DirID{}
		}
		a.plannedDirs[stream.ID{Topic: p.TopicID, Partition: p.PartitionID}] = dir
		a.logdir.Dirs[dir].Expect()
	}
}

// clearPlacement clears the pending placement of a partition that was created or deleted.
func (a *Assigner) clearPlacement(id stream.ID) {
	if dir, ok := a.plannedDirs[id]; ok {
		delete(a.plannedDirs, id)
		a.logdir.Dirs[dir].CancelExpect()
	}
}

// ForgetPlaced clears all pending placements, when it is no longer known whether the partitions will be created.
func (a *Assigner) ForgetPlaced() {
	clear(a.plannedDirs)
	a.logdir.CancelAllExpects()
}

// nextLogDir returns the first online directory with the fewest partitions. It chooses a full directory only if all are
// full or cordoned, and a cordoned one only if all are cordoned. The metadata directory is always online while the node
// runs.
func (a *Assigner) nextLogDir() stream.DirID {
	load := func(d *logdir.DirState) int {
		if a.Config.MetadataOnly(d.Path) { // the node halts when no other directory is left
			return math.MaxInt32
		}
		if a.NodeConfig().Cordoned(d.Path) {
			return math.MaxInt32/2 + d.Load()
		}
		if d.Full {
			return math.MaxInt32/4 + d.Load()
		}
		return d.Load()
	}
	best := contract.MetadataDir
	for i := range a.logdir.Dirs {
		if d := &a.logdir.Dirs[i]; !d.Failed && load(d) < load(&a.logdir.Dirs[best]) {
			best = stream.DirID(i)
		}
	}
	return best
}

// directoryOf returns the directory for a partition that has no local replica, and false if that directory is offline.
// If the metadata names an unknown directory while all configured ones are online, that directory is permanently lost.
// Its partitions are then recreated only if they can be copied from other replicas.
func (a *Assigner) directoryOf(p *image.Partition) (stream.DirID, bool) {
	id := p.DirectoryOf(a.Self)
	if id == image.DirUnassigned || id == image.DirMigrating {
		return a.nextLogDir(), true
	}
	for i := range a.logdir.Dirs {
		if a.logdir.Dirs[i].ID == id && !a.logdir.MetadataOnly(stream.DirID(i)) {
			return stream.DirID(i), !a.logdir.Dirs[i].Failed
		}
	}
	return a.nextLogDir(), len(a.logdir.Absent) == 0 && a.logdir.AllOnline() && a.replica.Replaceable(p)
}

// getOrCreate returns the replica of a partition and creates it if necessary. It returns nil if the replica is offline
// or its creation must wait.
func (a *Assigner) getOrCreate(id stream.ID, t *image.Topic, p *image.Partition) *replica.Replica {
	if rep, ok := a.replica.Replicas[id]; ok {
		return rep
	}
	if a.isRemoving(id) {
		return nil
	}
	o, usable := a.takeRecoveredLog(id, p)
	if !usable {
		a.replica.SetOffline(id, true)
		return nil
	}
	found := o != nil
	if !found {
		dir, online := a.directoryOf(p)
		if requested, ok := a.replica.RequestedDir(t.Name, id.Partition); ok &&
			p.DirectoryOf(a.Self) == image.DirUnassigned {
			dir = requested
		}
		if !online {
			a.clearPlacement(id)
			a.replica.SetOffline(id, true)
			return nil
		}
		if a.replica.MustWait(id, t, dir) {
			return nil
		}
		a.Disk(contract.DiskOp{Kind: contract.DiskCreate, Stream: id, Dir: dir, Topic: t.Name, Made: p.PartitionEpoch})
		o = &contract.Opened{Dir: dir}
	}
	a.replica.SetOffline(id, false)
	a.clearPlacement(id)
	rep := a.replica.Open(id, t, o, found)
	rep.Succeed(a.maxDroppedGeneration)
	a.follower.ReportDirectory(id)
	return rep
}

// GiveUpDirectory takes a failed log directory and all of its replicas offline.
func (a *Assigner) GiveUpDirectory(dir stream.DirID, id stream.ID, reason string) {
	a.logdir.Fail(dir, id, reason)
	for _, id := range a.replica.SortedReplicas() {
		if rep := a.replica.Replicas[id]; rep.Dir == dir {
			a.replica.Fetchers.Remove(id)
			var facts partition.Facts
			rep.Fail(errcode.KafkaStorageError, &facts)
			a.replica.AbandonCompaction(rep)
			a.leader.CompleteDelayed(rep, &facts)
			a.replica.RoleChanged(rep)
		}
	}
	a.replica.QueueChanges(a.logdir.Files.TakeDeferred(dir)...) // so that they are marked offline
	a.logdir.Files.FailDirectory(dir)
	a.logdir.Dirs[dir].AbandonPass()
	a.leader.TryCompleteDeletes()
}
