package assignment

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/partition"
	"odradek/core/replica"
	"odradek/core/stream"
)

// Place gives each new partition of this node a directory, before the records that make it are
// appended. So the metadata log tells where a partition lives, and one whose directory is missing
// is offline, never made anew elsewhere.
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
		if len(p.Directories) > at { // an older metadata.version knows none, and Kafka has then but one directory
			p.Directories[at] = a.logdir.Dirs[dir].ID
			// By the registration of the process before, the directory may be offline: this one
			// tells of it later.
			if registered != nil && !image.DirOnline(p.Directories[at], registered.LogDirs) {
				p.Directories[at] = image.DirUnassigned
				continue
			}
		}
		if a.placed == nil {
			a.placed = map[stream.ID]stream.DirID{}
		}
		a.placed[stream.ID{Topic: p.TopicID, Partition: p.PartitionID}] = dir
		a.logdir.Dirs[dir].Expect()
	}
}

// unplace ends the time in which a partition is placed and not here: it is made, or gone.
func (a *Assigner) unplace(id stream.ID) {
	if dir, ok := a.placed[id]; ok {
		delete(a.placed, id)
		a.logdir.Dirs[dir].Expected()
	}
}

// ForgetPlaced is called when nobody knows any more whether these partitions will be made.
func (a *Assigner) ForgetPlaced() {
	clear(a.placed)
	a.logdir.ExpectNone()
}

// nextLogDir returns the standing directory with the fewest partitions, the first of several; a
// full one only if all are full or cordoned, and a cordoned one only where all are. The metadata
// directory stands as long as the node does.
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

// directoryOf returns the directory of a partition that is not here; false if it is known and does
// not stand. A directory that is none of this node's, while all of those stand, is gone for good:
// what lay there is made anew where it can be copied from others, and nowhere else.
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
	return a.nextLogDir(), len(a.logdir.Absent) == 0 && a.logdir.AllStand() && a.replica.Replaceable(p)
}

// getOrCreate finds or makes the replica of a partition; nil if it is offline, or waits for its
// making.
func (a *Assigner) getOrCreate(id stream.ID, t *image.Topic, p *image.Partition) *replica.Replica {
	if rep, ok := a.replica.Replicas[id]; ok {
		return rep
	}
	o, usable := a.takeFound(id, p)
	if !usable {
		a.replica.SetOffline(id, true)
		return nil
	}
	found := o != nil
	if !found {
		dir, stands := a.directoryOf(p)
		if wished, ok := a.replica.WishedDir(t.Name, id.Partition); ok && p.DirectoryOf(a.Self) == image.DirUnassigned {
			dir = wished
		}
		if !stands {
			a.unplace(id)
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
	a.unplace(id)
	rep := a.replica.Open(id, t, o, found)
	rep.Succeed(a.dropped)
	a.follower.ReportDirectory(id)
	return rep
}

// GiveUpDirectory ends what a failed directory's partitions do. They have no leader until it is
// back.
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
	a.replica.QueueChanges(a.logdir.Files.TakeDeferred(dir)...) // to be offline
	a.logdir.Files.GiveUp(dir)
	a.logdir.Dirs[dir].AbandonPass()
	a.leader.TryCompleteDeletes()
}
