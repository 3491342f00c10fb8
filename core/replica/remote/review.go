package remote

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
)

// review starts the next step for a partition. If the step must wait, the partition is queued again when the wait ends.
func (h *Host) review(p *partitionState) {
	if p.removal != notRemoved {
		h.reviewRemoved(p)
		return
	}
	rep := p.rep
	if p.gone || rep.Failed() != errcode.None || rep.Cutting() {
		return
	}
	if p.restart.wanted {
		h.loadRestart(p)
		return
	}
	if !h.reviewRecopy(p) && !rep.Restoring {
		h.deleteConfirmedSegments(p)
	}
	if h.retryDownload(p); !rep.Leading() || p.epoch != rep.Assigned().LeaderEpoch || rep.Extending {
		h.resolve(p, contract.TierLoadState)
		return
	}
	if rep.Restoring {
		h.restore(p)
		return
	}
	h.rollIfDue(p)
	h.noteGap(p)
	h.scrubIfDue(p)
	if h.withdrawUnwanted(p); p.lead.proposal != nil {
		return
	}
	// These changes need no request to the store, so they do not wait for a job that may hang. See onPartitionJob.
	if next, ok := h.nextWithoutStore(p); ok {
		h.propose(p, next)
		return
	}
	if p.job == 0 && h.retryDue(p) {
		h.startNextJob(p)
	}
}

// withdrawUnwanted abandons a partition's first pointer if its topic no longer uses the store. No object depends on it.
func (h *Host) withdrawUnwanted(p *partitionState) {
	if p.lead.proposal != nil && !p.lead.accepted && p.rep.Pointer.Sequence == 0 && !p.rep.Stored() {
		p.lead.proposal, p.problem = nil, ""
	}
}

// nextWithoutStore returns the next pointer if it can be proposed without writing a new manifest.
func (h *Host) nextWithoutStore(p *partitionState) (next tier.Pointer, ok bool) {
	rep, pointer := p.rep, p.rep.Pointer
	if next, ok = h.nextExclusionPointer(p); ok {
		return next, true
	}
	tiered := h.wantsTier(rep)
	switch {
	case pointer.Leftovers || p.lead.diverged && pointer.Manifest != tier.Name{}:
		return next, false
	case p.lead.diverged, !pointer.InUse() && (tiered || pointer.Sequence == 0 && rep.Stored()):
		return h.emptyPointer(p, tiered), true
	case tiered && !pointer.Tiered && (h.needsReview(p) || !h.mayModifyStore(p, false)):
		// Tiering drops the backup objects below the local log start. If the metadata was restored, they may be the
		// only copy of records that were already tiered, so ownership and the review come first.
		return next, false
	case tiered != pointer.Tiered:
		next = h.withRequestedStart(p, h.localStart(rep))
		if tiered && pointer.Unknown > 0 { // the last review could not adopt objects for a topic that was not tiered
			next.Review, p.lead.reviewed = 0, 0
		}
		// Without a manifest, this is the partition's last use of the store. An upload may have left objects.
		next.Tiered, next.Leftovers = tiered, !tiered && !rep.Stored() && next.Manifest == tier.Name{}
		return next, true
	case tiered:
		expired := h.expiredLocally(p)
		return h.withRequestedStart(p, expired), max(p.lead.requestedStart, expired) > rep.LogStart()
	case rep.Stored() || !pointer.InUse():
		p.lead.unusedSince = 0
		return next, false
	}
	// The partition no longer uses the store. Its objects stay while a restore point may need them.
	b := h.Committed.Backup()
	if p.lead.unusedSince == 0 {
		p.lead.unusedSince = b.Number + 1
	}
	return tier.Pointer{Sequence: pointer.Sequence + 1, Leftovers: true, LastEpoch: record.NoEpoch,
			MaxTimestamp: record.NoTimestamp, Evidence: pointer.Evidence},
		pointsAreLater(b, p.lead.unusedSince-1) && !pointer.Keeps() && !h.needsReview(p) && h.mayModifyStore(p, false)
}

// emptyPointer returns the pointer with which a partition begins to use the store.
func (h *Host) emptyPointer(p *partitionState, tiered bool) tier.Pointer {
	rep, start := p.rep, h.localStart(p.rep)
	next := tier.Pointer{Sequence: rep.Pointer.Sequence + 1, Tiered: tiered, LogStart: start, End: start,
		LastEpoch: rep.Epochs.At(start - 1), MaxTimestamp: record.NoTimestamp, Evidence: rep.Pointer.Evidence}
	if p.lead.diverged = false; next.Sequence > 1 {
		return next
	}
	// If the metadata was restored, the store may contain records below the local log start, or records of an earlier
	// partition with the same number.
	store := h.Committed.TierStore()
	next.Review = store.Review
	p.lead.behind = start > 0 || store.Scope&tier.Behind != 0 || !store.Claim.IsZero()
	if !rep.BackedUp && h.Committed.Backup().Oldest != 0 {
		next.Excluded = 1
	}
	return next
}

// pointsAreLater reports whether all restore points, including the one in progress, have a higher number than the given
// one.
func pointsAreLater(b *tier.Backup, number int64) bool {
	return (b.Oldest == 0 || b.Oldest > number) && (b.Phase == tier.Idle || b.Number > number)
}

// leaderJobs are the jobs of a leader, the most urgent first. Each function returns nil if its job is not needed.
var leaderJobs = [...]struct {
	kind contract.TierKind
	next func(*Host, *partitionState) *contract.TierJob
}{
	{contract.TierLoadState, (*Host).epochsJob}, {contract.TierAudit, (*Host).auditJob},
	{contract.TierExpire, (*Host).expireJob}, {contract.TierPurge, (*Host).purgeJob},
	{contract.TierSweep, (*Host).sweepJob}, {contract.TierUpload, (*Host).uploadJob},
	{contract.TierCopy, (*Host).copyJob}, {contract.TierTrim, (*Host).trimJob},
}

// separateBackoff returns the backoff of a job whose failures must not delay other jobs, or nil. A bucket may deny
// deletions or listings for a long time.
func (lead *leadership) separateBackoff(kind contract.TierKind, review *contract.Review) *backoff {
	switch {
	case isDeletion(kind):
		return &lead.deleting
	case kind == contract.TierAudit && review == nil:
		return &lead.auditRetry
	}
	return nil
}

// startNextJob starts the most urgent job of a leader.
func (h *Host) startNextJob(p *partitionState) {
	rep, lead := p.rep, &p.lead
	if !rep.Pointer.InUse() && !rep.Stored() || rep.Pointer.Sequence == 0 {
		lead.audit, lead.dryRunRequest, lead.deleteUnknown, lead.acceptedLoss = false, nil, false, nil
		h.resolveAll(p)
		return
	}
	h.resolve(p, contract.TierAdopt)
	h.resolve(p, contract.TierRestore)
	lead.audit = lead.audit || h.NowMs() >= lead.auditAt
	h.rewriteIfDue(p)
	waits := false
	for _, x := range leaderJobs {
		job := x.next(h, p)
		if job == nil {
			h.resolve(p, x.kind)
		} else if b := lead.separateBackoff(x.kind, job.Review); b == nil ||
			h.backoffElapsed(p, b) && h.mayModifyStore(p, isDeletion(x.kind)) {
			h.startPartitionJob(p, job)
			return
		}
		waits = waits || job != nil
	}
	if !waits && len(p.failures) == 0 {
		p.problem = ""
	}
}

// epochsJob returns a job that loads the leader epochs below the start of the local log, if the replica lacks them.
func (h *Host) epochsJob(p *partitionState) *contract.TierJob {
	rep := p.rep
	if p.lead.epochsLoaded || p.lead.audit || p.lead.dryRunRequest != nil || h.needsReview(p) ||
		rep.LogStart() >= rep.Start ||
		rep.Epochs.At(rep.LogStart()) != record.NoEpoch {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierLoadState, Pointer: rep.Pointer, Offset: rep.Pointer.End - 1, All: true}
}

func (h *Host) copyJob(p *partitionState) *contract.TierJob {
	if p.rep.Pointer.Borrowed == 0 {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierCopy, Pointer: p.rep.Pointer}
}

// onPartitionJob handles the result of a leader's successful job.
func (h *Host) onPartitionJob(p *partitionState, r *runningJob, done *contract.TierDone) {
	rep, lead, next := p.rep, &p.lead, done.Pointer
	switch r.kind {
	case contract.TierLoadState:
		lead.epochsLoaded = true
		rep.PrependEpochs(done.State.Epochs)
	case contract.TierRestore:
		h.appendRestored(p, r, done)
	case contract.TierPurge:
		lead.purgePending, lead.purged, lead.purgedPoint = false, max(lead.purged, done.Purged), r.point
	case contract.TierExpire:
		lead.retentionPending, lead.purgePending = false, true
		if r.all && next.Sequence == 0 { // the manifest has no objects
			next = rep.Pointer.Next()
		}
		if r.all {
			start := h.localStart(rep)
			next.LogStart, next.End, next.LastEpoch = start, start, rep.Epochs.At(start-1)
		}
	case contract.TierAudit:
		h.onAudited(p, r, done)
		return
	case contract.TierSweep:
		h.onSwept(p, r, done)
	case contract.TierTrim:
		lead.trimPending, lead.trimmed = false, r.offset
	case contract.TierUpload:
		lead.audit = lead.audit || next.Damaged > rep.Pointer.Damaged // unknown objects may have these offsets
		if r.all {
			lead.refresh, lead.surplus = false, surplusOf(rep, &next)
		}
	}
	if next.Sequence == 0 {
		return
	}
	if next, ok := h.rebase(p, r, next); ok {
		lead.diverged = lead.diverged && r.kind != contract.TierExpire
		h.propose(p, next)
	}
}

// rebase adapts the pointer that a job has returned to the current committed pointer. If ok is false, the pointer
// cannot be proposed, and a later sweep deletes the job's objects.
func (h *Host) rebase(p *partitionState, r *runningJob, next tier.Pointer) (_ tier.Pointer, ok bool) {
	now := &p.rep.Pointer
	if p.lead.proposal != nil || r.sequence == now.Sequence {
		return next, p.lead.proposal == nil
	}
	// Only the log start, the mode or the evidence has changed in the meantime, and the manifest is still the job's.
	next.Sequence, next.LogStart, next.Evidence = now.Sequence+1, max(next.LogStart, now.LogStart), now.Evidence
	return next, r.manifest == now.Manifest && !r.all && now.LogStart < next.End && !now.Leftovers &&
		now.Tiered == next.Tiered
}
