package remote

import (
	"odradek/core/contract"
	"odradek/core/replica"
)

// A corrupt replica that cannot be repaired in place is emptied and copied again. The new copy of a tiered log begins
// at the tier end, so the old one first passes the check in discard.go.

// recopyStage is the progress of that check.
type recopyStage uint8

const (
	noRecopy recopyStage = iota
	recopyChecking
	recopyChecked
)

// MayRecopy reports whether a corrupt replica may be emptied now, and returns the offsets whose segment files it must
// keep. If it must wait, the partition is queued as a local change when the check ends.
func (h *Host) MayRecopy(rep *replica.Replica) (rescue []contract.OffsetRange, ok bool) {
	p := h.parts[rep.ID]
	if p == nil || !h.MustCheck(rep.ID, rep.Start, rep.Ends.Log) {
		return nil, true
	}
	if p.awaitsDiscardCheck() {
		p.recopy = recopyChecking
		h.queue(p)
		return nil, false
	}
	rescue = h.rescue(p)
	p.recopy, p.discard = noRecopy, discardCheck{}
	return rescue, true
}

// reviewRecopy continues or cancels the check, and reports whether it is still running.
func (h *Host) reviewRecopy(p *partitionState) bool {
	switch rep := p.rep; {
	case p.recopy == noRecopy:
	case len(rep.Lost) == 0 || !rep.Following():
		p.recopy, p.discard = noRecopy, discardCheck{}
	case p.recopy == recopyChecking && (!rep.Pointer.Tiered || !h.checkBeforeDiscard(p)):
		p.recopy = recopyChecked
		h.replica.QueueChanges(rep.ID)
	}
	return p.recopy == recopyChecking
}

// recopyIsOverdue reports whether a corrupt replica should keep its unchecked files instead of waiting for the store.
// Producers need the replica, and it may be able to copy everything from the leader.
func (p *partitionState) recopyIsOverdue() bool {
	return p.recopy == recopyChecking && !p.restart.wanted && p.isNeeded() &&
		p.confirmation.retry.failures >= maxDiscardUploads
}
