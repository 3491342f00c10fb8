package remote

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
)

// The metadata only records that a segment was uploaded. The object may have been lost since then, or tier.url may now
// point to another location. Each replica therefore verifies the objects before it deletes its local copy.

// confirmation is a replica's progress in confirming that its uploaded segments are intact in the store.
type confirmation struct {
	upTo             record.Offset // the objects below this offset were recently confirmed
	retry            backoff
	uploads          bool      // the next job uploads the records of unreadable objects
	repairedManifest tier.Name // the latest manifest whose damaged offsets this replica has uploaded
}

// deleteConfirmedSegments deletes the local segments that are due for deletion and confirmed to be in the store. It
// starts to confirm the other segments that are due.
func (h *Host) deleteConfirmedSegments(p *partitionState) {
	rep, c := p.rep, &p.confirmation
	pointer := &rep.Pointer
	unconfirmed := h.replica.DeleteStoredSegments(rep, c.upTo)
	job := &contract.TierJob{Kind: contract.TierConfirm, Pointer: *pointer}
	from := max(rep.Start, pointer.LogStart)
	switch end := rep.IntactEnd(from, min(pointer.End, rep.ReadEnd())); {
	case pointer.Tiered && pointer.Damaged > 0 && c.repairedManifest != pointer.Manifest && rep.Following() &&
		rep.HasTierEnd() && from < end && !rep.IsLost(from):
		job.All, job.Ranges = true, []contract.OffsetRange{{From: from, To: end}}
	case unconfirmed != 0 && c.uploads && rep.Following():
		job = h.discardJob(p, contract.OffsetRange{From: max(from, c.upTo), To: unconfirmed}, true)
	case unconfirmed != 0:
		job.Ranges = []contract.OffsetRange{{From: max(from, c.upTo), To: unconfirmed}}
	default:
		if h.resolve(p, contract.TierConfirm); !rep.Held {
			c.upTo = 0
		}
		return
	}
	if p.job == 0 && h.backoffElapsed(p, &c.retry) {
		h.startPartitionJob(p, job)
		if r := h.jobs[p.job]; r != nil {
			r.forRetention = true
		}
	}
}

func (h *Host) onConfirmed(p *partitionState, r *runningJob, done *contract.TierDone) {
	c := &p.confirmation
	c.uploads = false
	switch {
	case !r.forRetention:
		h.onDiscardChecked(p, r, done)
	case done.Failure != contract.TierOK:
		c.upTo = 0
		h.increaseBackoff(&c.retry)
		known := len(done.Lost) > 0 && slices.ContainsFunc(p.lead.missing, func(m contract.OffsetRange) bool {
			return m.From <= done.Lost[0].From && done.Lost[0].To <= m.To
		})
		if done.Failure == contract.TierMissing && p.rep.Leading() && !known && r.manifest == p.rep.Pointer.Manifest {
			h.requestAudit(p, done.Lost)
		}
		// Only scrubbing would show corrupt content to a leader that has deleted its own copy. Until then, a follower
		// could delete no later segment.
		c.uploads = done.Failure == contract.TierMissing && len(done.Lost) > 0 && p.rep.Pointer.Damaged == 0
	case r.discard != nil && len(done.Lost) > 0:
		c.upTo = done.Lost[0].From
		h.increaseBackoff(&c.retry)
	case r.discard == nil && r.all:
		c.repairedManifest, c.retry = r.manifest, backoff{}
	default:
		c.upTo, c.retry = done.Offset, backoff{}
	}
}
