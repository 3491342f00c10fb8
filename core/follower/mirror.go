package follower

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/replica"
)

// CanCut reports whether a replica can carry out a missed truncation now. A corrupt log must be repaired first.
func CanCut(rep *replica.Replica) bool { return rep.Failed() == errcode.None && len(rep.Lost) == 0 }

// CutDiverged carries out the truncation of a rejoin. The replica must neither lead nor fetch, and takes its role
// afterwards. The rejoin has saved the committed records, so their removal raises no alarm.
func (f *Follower) CutDiverged(rep *replica.Replica) {
	to, missed := f.replica.MissedCut(rep)
	if !missed || !CanCut(rep) || rep.Cutting() {
		return
	}
	f.ReapplyAfterTruncation(rep.ID)
	removed := contract.OffsetRange{From: max(to, rep.Start), To: rep.Ends.Log}
	if to < rep.Start { // its retention was ahead of the leader's
		f.truncate(rep, truncation{all: true, base: to, copy: removed})
	} else {
		f.truncate(rep, truncation{to: to, copy: removed})
	}
}
