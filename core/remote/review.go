package remote

import (
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
)

// auditMs is the time between two audits of a partition.
const auditMs = 24 * 3600 * 1000

// review does the next thing that a partition needs. Whatever it waits for queues the partition again.
func (h *Host) review(p *part) {
	rep := p.rep
	if p.gone || rep.Failed() != errcode.None || rep.Cutting() {
		return
	}
	if !rep.Restoring {
		h.replica.DeleteStoredSegments(rep)
	}
	if p.restart.wanted {
		h.loadRestart(p)
		return
	}
	if !rep.Leading() || p.epoch != rep.Assigned().LeaderEpoch {
		return
	}
	if rep.Restoring {
		h.restore(p)
		return
	}
	h.rollIfDue(p)
	if h.withdrawUnwanted(p); p.lead.proposal != nil {
		return
	}
	// These need no request, so they do not wait for a job that may hang. See onPartitionJob.
	if next, ok := h.nextWithoutStore(p); ok {
		h.propose(p, next)
		return
	}
	if p.job == 0 && h.retryDue(p) {
		h.startNextJob(p)
	}
}

// withdrawUnwanted gives up a partition's first pointer if its topic no longer uses the store. No object depends on it.
func (h *Host) withdrawUnwanted(p *part) {
	if p.lead.proposal != nil && !p.lead.accepted && p.rep.Pointer.Sequence == 0 && !p.rep.Stored() {
		p.lead.proposal, p.problem = nil, ""
	}
}

// nextWithoutStore returns the next pointer if that keeps the manifest, or drops it.
func (h *Host) nextWithoutStore(p *part) (next tier.Pointer, ok bool) {
	rep, pointer := p.rep, p.rep.Pointer
	tiered := h.wantsTier(rep)
	switch {
	case pointer.Leftovers || p.lead.diverged && pointer.Manifest != tier.Name{}:
		return next, false
	case p.lead.diverged, !pointer.InUse() && (tiered || pointer.Sequence == 0 && rep.Stored()):
		start := h.localStart(rep)
		p.lead.diverged = false
		return tier.Pointer{Sequence: pointer.Sequence + 1, Tiered: tiered, LogStart: start, End: start,
			LastEpoch: rep.Epochs.At(start - 1), MaxTimestamp: record.NoTimestamp}, true
	case tiered != pointer.Tiered:
		next = startingAt(rep, pointer.Next(), max(h.localStart(rep), p.lead.wantStart))
		// Without a manifest, this is the partition's last use of the store. An upload may have left objects.
		next.Tiered, next.Leftovers = tiered, !tiered && !rep.Stored() && next.Manifest == tier.Name{}
		return next, true
	case tiered:
		start := max(p.lead.wantStart, h.expiredLocally(p))
		return startingAt(rep, pointer.Next(), start), start > rep.LogStart()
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
		MaxTimestamp: record.NoTimestamp}, pointsAreLater(b, p.lead.unusedSince-1)
}

// pointsAreLater reports whether no restore point up to a number exists or is being taken.
func pointsAreLater(b *tier.Backup, number int64) bool {
	return (b.Oldest == 0 || b.Oldest > number) && (b.Phase == tier.Idle || b.Number > number)
}

// startNextJob starts the most urgent job of a leader.
func (h *Host) startNextJob(p *part) {
	rep, lead := p.rep, &p.lead
	if !rep.Pointer.InUse() && !rep.Stored() || rep.Pointer.Sequence == 0 {
		lead.audit = false
		return
	}
	lead.audit = lead.audit || rep.Pointer.Leftovers || h.NowMs() >= lead.auditAt
	for _, next := range [...]func(*Host, *part) *contract.TierJob{(*Host).epochsJob, (*Host).auditJob,
		(*Host).expireJob, (*Host).purgeJob, (*Host).uploadJob, (*Host).copyJob} {
		if job := next(h, p); job != nil {
			h.startFor(p, job)
			return
		}
	}
	p.problem = ""
}

// epochsJob loads the leader epochs below the local log, if the replica has lost them or never had them.
func (h *Host) epochsJob(p *part) *contract.TierJob {
	rep := p.rep
	if p.lead.epochsLoaded || p.lead.audit || rep.LogStart() >= rep.Start ||
		rep.Epochs.At(rep.LogStart()) != record.NoEpoch {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierLoadState, Pointer: rep.Pointer, Offset: rep.Pointer.End - 1, All: true}
}

func (h *Host) auditJob(p *part) *contract.TierJob {
	rep := p.rep
	if !p.lead.audit {
		return nil
	}
	job := &contract.TierJob{Kind: contract.TierAudit, Pointer: rep.Pointer, All: true, Offset: p.lead.suspect,
		Epochs: rep.Epochs.Entries(), Now: h.Now.Wall}
	// Compaction may have removed a tombstone whose value an earlier object still has. See uploadJob.
	if end := rep.Whole(rep.Start, rep.ReadEnd()); !p.lead.diverged && !rep.Compaction.On && !rep.IsLost(rep.Start) &&
		rep.Start < end {
		job.Ranges = []contract.OffsetRange{{From: rep.Start, To: end}}
	}
	return job
}

func (h *Host) copyJob(p *part) *contract.TierJob {
	if p.rep.Pointer.Borrowed == 0 {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierCopy, Pointer: p.rep.Pointer}
}

// onPartitionJob takes the result of a leader's job that has succeeded.
func (h *Host) onPartitionJob(p *part, r *running, done *contract.TierDone) {
	rep, lead, next := p.rep, &p.lead, done.Pointer
	switch r.kind {
	case contract.TierLoadState:
		lead.epochsLoaded = true
		rep.PrependEpochs(done.State.Epochs)
	case contract.TierRestore:
		h.appendRestored(p, r, done)
	case contract.TierPurge:
		lead.purges, lead.purged, lead.purgedPoint = false, max(lead.purged, done.Purged), r.point
	case contract.TierExpire:
		lead.expires, lead.purges = false, true
		if r.all && next.Sequence == 0 { // the manifest has no objects
			next = rep.Pointer.Next()
		}
		if r.all {
			start := h.localStart(rep)
			next.LogStart, next.End, next.LastEpoch = start, start, rep.Epochs.At(start-1)
		}
	case contract.TierAudit:
		h.audited(p, done)
		if rep.Pointer.Leftovers {
			next = rep.Pointer.Next()
			next.Leftovers = false
		}
	}
	if next.Sequence == 0 || lead.proposal != nil {
		return
	}
	if r.sequence != rep.Pointer.Sequence {
		// Only the log start or the mode has changed in the meantime, and the manifest is still the job's.
		if r.manifest != rep.Pointer.Manifest || r.all || rep.Pointer.LogStart >= next.End || rep.Pointer.Leftovers ||
			rep.Pointer.Tiered != next.Tiered {
			return // the next audit deletes the objects
		}
		next.Sequence, next.LogStart = rep.Pointer.Sequence+1, max(next.LogStart, rep.Pointer.LogStart)
	}
	lead.diverged = lead.diverged && r.kind != contract.TierExpire
	h.propose(p, next)
}
