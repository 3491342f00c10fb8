package follower

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/replica"
)

// CanTruncateDiverged reports whether a replica can now apply a truncation that it has missed. A corrupt log must be
// repaired first.
func CanTruncateDiverged(rep *replica.Replica) bool {
	return rep.Failed() == errcode.None && len(rep.Lost) == 0
}

// TruncateDiverged truncates the diverged records when a topic rejoins its mirror source. The replica must be neither
// leading nor fetching, and is assigned its role afterwards. The rejoin has saved a copy of the committed records, so
// their removal is not reported as data loss.
func (f *Follower) TruncateDiverged(rep *replica.Replica) {
	to, missed := f.replica.MissedTruncation(rep)
	if !missed || !CanTruncateDiverged(rep) || rep.Cutting() {
		return
	}
	f.ReapplyAfterTruncation(rep.ID)
	removed := contract.OffsetRange{From: max(to, rep.Start), To: rep.Ends.Log}
	if to < rep.Start { // retention has deleted more records here than on the leader
		f.truncate(rep, truncation{all: true, base: to, copy: removed})
	} else {
		f.truncate(rep, truncation{to: to, copy: removed})
	}
}
