package follower

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/remote"
)

// Restart discards a replica's log and starts a new one after the records that are in the object store.
func (f *Follower) Restart(r remote.Restart) {
	rep := f.replica.Replicas[r.Stream]
	if rep == nil || rep.Cutting() || rep.Leading() || rep.Failed() != errcode.None {
		return
	}
	if !rep.Pointer.Tiered { // tiering was disabled in the same step, and the replica has no role yet
		f.replica.QueueChanges(rep.ID)
		return
	}
	f.cancelRepair(rep.ID)
	f.state(rep.ID).unrepairableReason = ""
	f.truncate(rep, truncation{all: true, base: r.Base, state: r.State, rescued: r.Rescue})
}

// RestartAt discards a log that has only deleted records, and starts a new one at the log start offset. The replica
// must be neither leading nor fetching, and is assigned its role afterwards.
func (f *Follower) RestartAt(rep *replica.Replica, start record.Offset) {
	f.cancelRepair(rep.ID)
	f.ReapplyAfterTruncation(rep.ID)
	f.truncate(rep, truncation{all: true, base: start})
}

// adjustTieredTruncation adjusts a truncation that empties a tiered log. A log that begins within the uploaded offsets
// needs the producer state of all earlier records. If that state is not available, the log begins at the log start
// offset instead, and is later restarted from the object store.
func (f *Follower) adjustTieredTruncation(rep *replica.Replica, x *truncation) {
	if !x.all || !rep.Pointer.Tiered {
		return
	}
	f.ReapplyAfterTruncation(rep.ID)
	if x.state == nil && x.firstBatch == nil && x.base <= rep.Pointer.End {
		x.base = min(x.base, rep.Pointer.LogStart)
	}
}
