package assignment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/stream"
)

// A log directory that was offline can come back with an outdated copy of a partition. If the directory that the
// metadata lists for the partition is offline now, the broker cannot determine which copy is current. The broker then
// withholds the copy that it found: it leaves the copy on disk and keeps the replica offline, unless the replica can be
// copied again from other brokers.

// recordedElsewhere reports whether the metadata lists a directory other than dir for a replica, and that directory is
// not online.
func (a *Assigner) recordedElsewhere(p *image.Partition, dir stream.DirID) bool {
	recorded := p.DirectoryOf(a.Self)
	return recorded != image.DirLost && recorded != a.logdir.Dirs[dir].ID &&
		!image.DirOnline(recorded, a.logdir.OnlineIDs())
}

// takeRecoveredLog returns the log that recovery found for a partition, or nil. If the log must be withheld, usable is
// false.
func (a *Assigner) takeRecoveredLog(id stream.ID, p *image.Partition) (o *contract.Opened, usable bool) {
	o, alreadyWithheld := a.withheld[id]
	if delete(a.withheld, id); !alreadyWithheld {
		o, _ = a.replica.TakeOpened(id)
	}
	if o == nil || !a.mayBeOffline(p) || !a.recordedElsewhere(p, o.Dir) || a.replica.Replaceable(p) {
		return o, true
	}
	if a.withheld == nil {
		a.withheld = map[stream.ID]*contract.Opened{}
	}
	if a.withheld[id] = o; !alreadyWithheld {
		a.Note(contract.NoteReplicaWithheld, env.Text("topic", o.Topic), env.Number("partition", id.Partition),
			env.Text("directory", a.logdir.Dirs[o.Dir].Path),
			env.Text("description", "this replica may be outdated: the current replica is in an offline log directory"),
			env.Text("remedy",
				"restart the broker with the offline log directory; if that directory is lost, remove it from "+
					"log.dirs"))
	}
	return o, false
}

// mayBeOffline reports whether the directory that the metadata lists for the replica may be offline, as opposed to
// removed by the operator.
func (a *Assigner) mayBeOffline(p *image.Partition) bool {
	return len(a.logdir.Absent) > 0 || slices.ContainsFunc(a.logdir.Dirs, func(d logdir.DirState) bool {
		return d.Failed && d.ID == p.DirectoryOf(a.Self)
	})
}

// dropWithheld removes the withheld copy of a partition that is no longer on this broker.
func (a *Assigner) dropWithheld(id stream.ID) {
	o, ok := a.withheld[id]
	if !ok {
		return
	}
	if delete(a.withheld, id); a.movedAway(id, o) {
		a.discardRecovered(id, o)
		return
	}
	a.dropDirectory(id, o.Topic, o.Dir)
}
