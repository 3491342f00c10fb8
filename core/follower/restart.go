package follower

import (
	"odradek/core/errcode"
	"odradek/core/remote"
	"odradek/core/replica"
)

// Restart discards a replica's log, and starts it again after the records that the object store has.
func (f *Follower) Restart(r remote.Restart) {
	rep := f.replica.Replicas[r.Stream]
	if rep == nil || rep.Cutting() || rep.Leading() || rep.Failed() != errcode.None {
		return
	}
	f.cancelRepair(rep.ID)
	f.state(rep.ID).unmendable = ""
	f.truncate(rep, truncation{all: true, base: r.Base, state: r.State})
}

// emptyTiered adjusts a truncation that empties a tiered log. A log that begins within the stored offsets must have
// the producers of the records before it. So without them, it begins at the log start, and then restarts from the
// store.
func (f *Follower) emptyTiered(rep *replica.Replica, x *truncation) {
	if !x.all || !rep.Pointer.Tiered {
		return
	}
	f.ReapplyAfterTruncation(rep.ID)
	if x.state == nil && x.first == nil && x.base <= rep.Pointer.End {
		x.base = min(x.base, rep.Pointer.LogStart)
	}
}
