package assignment

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/replica"
	"odradek/core/stream"
)

// This file deletes the logs of partitions that still exist. The log of a tiered partition is first compared with the
// object store.

// isIntact reports whether a replica's state describes its files.
func isIntact(rep *replica.Replica) bool { return rep.Failed() == errcode.None && !rep.Cutting() }

// discardReplica deletes the log of a removed replica, or begins its check.
func (a *Assigner) discardReplica(rep *replica.Replica, intact bool) {
	if a.remote.MustCheck(rep.ID, rep.Start, rep.Ends.Log) {
		if intact {
			a.replica.KeepHighWatermark(rep)
		}
		a.remote.CheckRemoved(rep, intact)
		return
	}
	a.removeLog(rep.ID, rep.Dir, false)
}

// discardRecovered is like discardReplica, for a log that was reassigned while the broker did not use it.
func (a *Assigner) discardRecovered(id stream.ID, o *contract.Opened) {
	if needed := a.remote.MustCheck(id, o.LogStart, o.LogEnd); !needed || o.Damage != "" {
		a.removeLog(id, o.Dir, needed)
		return
	}
	t, _ := a.Committed.TopicByID(id.Topic)
	rep := a.replica.Open(id, t, o, true)
	a.replica.Remove(rep)
	a.discardReplica(rep, isIntact(rep))
}

// finishRemoval removes the log of a removed replica once its check has ended or its topic is gone.
func (a *Assigner) finishRemoval(id stream.ID) {
	switch rep, done := a.remote.Removed(id); {
	case rep == nil:
	case partitionOf(a.Committed, id) == nil:
		a.remote.ForgetRemoved(id)
		a.replica.ForgetHighWatermark(id)
		a.dropDirectory(id, rep.Topic, rep.Dir)
	case done:
		a.replica.ForgetHighWatermark(id)
		a.removeLog(id, rep.Dir, a.remote.ForgetRemoved(id))
	}
}

// isRemoving reports whether the log of a removed replica is still on disk. No new replica can be created until then.
func (a *Assigner) isRemoving(id stream.ID) bool {
	rep, _ := a.remote.Removed(id)
	return rep != nil
}

// removeLog deletes a log or, if keep is set, renames its directory to *-stray.
func (a *Assigner) removeLog(id stream.ID, dir stream.DirID, keep bool) {
	a.Disk(contract.DiskOp{Kind: contract.DiskDelete, Stream: id, Dir: dir, All: true, Returns: true, Stray: keep})
}
