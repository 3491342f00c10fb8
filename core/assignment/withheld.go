package assignment

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/stream"
)

// A directory that was offline can come back with an outdated copy of a partition. If the directory
// that the metadata names is offline now, nothing shows which copy is current. The broker then
// withholds the copy that it found, as long as the cluster counts on this replica.

// recordedElsewhere reports whether the metadata names another directory for a replica than dir, and
// that directory is not in use.
func (a *Assigner) recordedElsewhere(p *image.Partition, dir stream.DirID) bool {
	recorded := p.DirectoryOf(a.Self)
	return recorded != image.DirLost && recorded != a.logdir.Dirs[dir].ID &&
		!image.DirOnline(recorded, a.logdir.Standing())
}

// takeFound returns what recovery found of a partition. If it must be withheld, usable is false.
func (a *Assigner) takeFound(id stream.ID, p *image.Partition) (o *contract.Opened, usable bool) {
	o, again := a.withheld[id]
	if delete(a.withheld, id); !again {
		o, _ = a.replica.TakeOpened(id)
	}
	if o == nil || !a.mayBeOffline(p) || !a.recordedElsewhere(p, o.Dir) || a.replica.Replaceable(p) {
		return o, true
	}
	if a.withheld == nil {
		a.withheld = map[stream.ID]*contract.Opened{}
	}
	if a.withheld[id] = o; !again {
		a.Note(contract.NoteReplicaWithheld, env.Text("topic", o.Topic), env.Number("partition", id.Partition),
			env.Text("directory", a.logdir.Dirs[o.Dir].Path),
			env.Text("description", "this replica may be outdated: the current replica is in an offline log directory"),
			env.Text("remedy",
				"restart the broker with the offline log directory; if that directory is lost, remove it from "+
					"log.dirs"))
	}
	return o, false
}

// mayBeOffline reports whether the directory that the metadata names can be one that is offline,
// rather than one that the operator has removed.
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
		a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: o.Dir, All: true, Returns: true})
		return
	}
	a.dropDirectory(id, o.Topic, o.Dir)
}
