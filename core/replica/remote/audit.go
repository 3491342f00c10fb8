package remote

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

const (
	// auditMs is the interval between two audits of a partition. An audit compares the partition's objects in the store
	// with its manifest.
	auditMs = 24 * 3600 * 1000
	// damagedAuditMs is the longest interval while objects are lost, because a follower or the operator may restore
	// them.
	damagedAuditMs = 3600 * 1000
)

// auditState is a leader's state for audits, and for sweeps, which delete unreferenced objects.
type auditState struct {
	auditAt       int64 // in milliseconds
	audit         bool  // an audit is due now
	suspect       record.Offset
	missing       []contract.OffsetRange
	auditRetry    backoff
	damagedAudits int  // audits in a row that have found damage
	repaired      bool // the proposed pointer results from an audit or a forced sweep

	acceptedLoss []contract.OffsetRange // see acceptableLoss; nil once an audit has applied it

	reviewed uint64 // the Store.Review for which this leader has proposed a pointer
	// behind is set if the local log starts above the pointer's end offset, which suggests that the metadata is
	// outdated.
	behind     bool
	behindSeen bool

	dryRunRequest *contract.Review // the requested dry run, or nil
	dryRunResult  contract.Audit   // the result of the latest dry run
	dryRunLost    []contract.OffsetRange

	sweep         bool
	sweepAfter    int64 // tier.Backup.Oldest when restore points last deferred the sweep
	deleteUnknown bool  // the operator has asked to delete all unknown objects
	// lastSweep delays the second of the two sweeps that run when a partition stops using the store. The delay is
	// needed because no audit follows them, and an upload that has timed out may still create its object.
	lastSweep backoff
}

// needsReview reports whether a partition must be compared with the store before it uses the store again.
func (h *Host) needsReview(p *partitionState) bool {
	pointer, review := &p.rep.Pointer, h.Committed.TierStore().Review
	if pointer.Sequence == 0 || !pointer.InUse() && !p.rep.Stored() || p.rep.Restoring {
		return false
	}
	return p.lead.behind || review != 0 && review != pointer.Review && review != p.lead.reviewed
}

// noteGap starts a review, once, if a tiered log has deleted local records that the pointer does not cover. After a
// restore of the metadata, it also does so for a backup that begins below the local log: the topic may have been tiered
// since, and the owner object need not reveal that.
func (h *Host) noteGap(p *partitionState) {
	rep, lead, pointer := p.rep, &p.lead, &p.rep.Pointer
	if !lead.behindSeen && (pointer.Tiered && rep.Start > pointer.End ||
		!pointer.Tiered && !pointer.Empty() && rep.Start > pointer.LogStart && h.DeletionsPaused()) {
		lead.behind, lead.behindSeen = true, true
	}
}

func (h *Host) auditJob(p *partitionState) *contract.TierJob {
	rep, lead := p.rep, &p.lead
	job := &contract.TierJob{Kind: contract.TierAudit, Pointer: rep.Pointer, Offset: lead.suspect,
		Epochs: rep.Epochs.Entries(), Now: h.Now.Wall}
	switch {
	case lead.dryRunRequest != nil:
		job.Review = lead.dryRunRequest
	case h.needsReview(p):
		job.Review = &contract.Review{}
		if store := h.Committed.TierStore(); store.Review != rep.Pointer.Review {
			job.Review.Scope = store.Scope
		}
		if lead.behind {
			job.Review.Scope |= tier.Behind
		}
	case lead.acceptedLoss != nil:
		job.Accepted = lead.acceptedLoss
	case !lead.audit:
		return nil
	}
	if job.Review != nil {
		job.Review = &contract.Review{Scope: job.Review.Scope, DryRun: job.Review.DryRun, Start: rep.Start,
			Stable: min(h.replica.Decided(rep), rep.ReadEnd()), End: rep.Ends.Log, RetentionBytes: rep.Retention.Bytes,
			Paused: h.DeletionsPaused()}
		job.Before = h.cutoff(p)
	}
	// Compaction may have removed a tombstone whose value an earlier object still has. See uploadJob.
	if !lead.diverged && !rep.Compaction.On {
		job.Ranges = intactRanges(p)
	}
	return job
}

// intactRanges returns the committed offsets with which a local log begins, up to its first corruption.
func intactRanges(p *partitionState) []contract.OffsetRange {
	rep := p.rep
	if end := rep.IntactEnd(rep.Start, rep.ReadEnd()); !rep.IsLost(rep.Start) && rep.Start < end {
		return []contract.OffsetRange{{From: rep.Start, To: end}}
	}
	return nil
}

func (h *Host) onAudited(p *partitionState, r *runningJob, done *contract.TierDone) {
	rep, lead := p.rep, &p.lead
	if r.dryRun {
		lead.dryRunRequest, lead.dryRunResult, lead.dryRunLost = nil, done.Audit, done.Lost
		return
	}
	next, ok := rep.Pointer.Next(), lead.proposal == nil
	if done.Pointer.Sequence != 0 {
		next, ok = h.rebase(p, r, done.Pointer)
	}
	extends := r.review != nil && done.Audit.Adopted.To > r.review.End
	if !ok || extends && rep.Ends.Log != r.review.End {
		lead.audit = true
		return
	}
	if h.noteFindings(p, r, done); r.acceptsLoss {
		lead.acceptedLoss = nil
	}
	if done.Audit.Repaired && rep.BackedUp {
		h.ReportDamage(h.Committed.Backup().Number, false)
	}
	if r.review != nil {
		lead.behind, lead.reviewed, next.Review = false, r.reviewID, r.reviewID
		if found := &done.Audit; r.review.Scope&tier.Behind != 0 && found.Unknown > 0 {
			if next.Fence == 0 || found.FenceFrom < next.FenceFrom {
				next.FenceFrom = found.FenceFrom
			}
			next.Fence = max(next.Fence, found.Fence)
		}
	}
	lead.sweep, lead.deleteUnknown = done.Audit.Leftovers, lead.deleteUnknown && done.Audit.Leftovers
	if next.Unknown = done.Audit.Unknown; next != rep.Pointer.Next() {
		rep.SetExtending(extends)
		h.propose(p, next)
		lead.repaired = true
	}
}

// noteFindings schedules the next audit and logs any new findings.
func (h *Host) noteFindings(p *partitionState, r *runningJob, done *contract.TierDone) {
	lead, found := &p.lead, &done.Audit
	topic, partition := env.Text("topic", p.rep.Topic), env.Number("partition", p.rep.ID.Partition)
	for _, lost := range done.Lost {
		if !slices.Contains(lead.missing, lost) {
			h.Note(contract.NoteObjectsMissing, topic, partition, env.Number("from", lost.From),
				env.Number("to", lost.To), env.Text("reason", lost.Why), env.Text("remedy", lossRemedy(p.rep, lost)))
		}
	}
	keeps := r.review != nil && r.review.Scope&tier.Behind != 0 && found.Unknown > 0
	if keeps || found.Adopted.From < found.Adopted.To {
		h.Note(contract.NoteStoreDiffered, topic, partition, env.Number("from", found.Adopted.From),
			env.Number("to", found.Adopted.To), env.Number("keptObjects", found.Unknown))
	}
	if claim := h.Committed.TierStore().Claim; claim != p.findingsClaim || found.Adopted.From < found.Adopted.To {
		p.findings.Adopted, p.findings.Expiring, p.findingsClaim = found.Adopted, found.Expiring, claim
	}
	p.findings.UnknownFrom, p.reading.failed = found.UnknownFrom, nil
	h.results.Readable = append(h.results.Readable, p.rep.ID)
	wait := int64(auditMs)
	if lead.damagedAudits++; len(done.Lost) == 0 {
		lead.damagedAudits = 0
	} else {
		wait = min(max(h.Config.Tier.IntervalMs, minCheckMs)<<min(lead.damagedAudits-1, 12), damagedAuditMs)
	}
	lead.audit, lead.auditAt, lead.missing = lead.suspect != r.offset, h.NowMs()+wait, done.Lost
	if !lead.audit {
		lead.suspect = record.NoOffset
	}
}

// requestAudit makes the leader audit a partition for which a job could not find an object.
func (h *Host) requestAudit(p *partitionState, lost []contract.OffsetRange) {
	if p.lead.audit = true; len(lost) > 0 {
		p.lead.suspect = lost[0].From
	}
	h.queue(p)
}

// sweepJob returns a job that deletes the unreferenced objects that an audit has found, if they are provably not
// needed.
func (h *Host) sweepJob(p *partitionState) *contract.TierJob {
	rep, lead := p.rep, &p.lead
	job := &contract.TierJob{Kind: contract.TierSweep, Pointer: rep.Pointer, Ranges: intactRanges(p)}
	if rep.Pointer.Leftovers { // the partition has stopped using the store, and its restore points have expired
		if job.All = !rep.Pointer.Keeps(); !rep.Stored() && !h.backoffElapsed(p, &lead.lastSweep) {
			return nil
		}
		return job
	}
	var ok bool
	if job.Point, ok = h.oldestPointOf(p); !ok || job.Point != 0 && job.Point == lead.sweepAfter {
		lead.deleteUnknown = lead.deleteUnknown && !h.Committed.Backup().Forked() && !ok
		return nil
	}
	if !rep.Pointer.Tiered { // only an upload commits the log start of a backup, and an idle partition has none
		job.Pointer = h.pointerForNextManifest(rep)
	}
	// A compacted log is not tiered, so an object that no restore point refers to is only an expired backup. The
	// exception is an object from before a metadata restore, when the topic may have had another cleanup policy.
	expired := rep.Compaction.On && (!rep.Pointer.Keeps() || config.InternalTopic(rep.Topic))
	if job.All = lead.deleteUnknown || expired; !lead.sweep || lead.audit {
		return nil
	}
	return job
}

func (h *Host) onSwept(p *partitionState, r *runningJob, done *contract.TierDone) {
	rep, lead := p.rep, &p.lead
	lead.sweep, lead.deleteUnknown = done.Audit.Deferred, lead.deleteUnknown && !r.all
	if done.Audit.Deferred {
		lead.sweepAfter = r.point
	}
	p.findings.UnknownFrom = done.Audit.UnknownFrom
	next := rep.Pointer.Next()
	if r.leftovers && !rep.Stored() && lead.lastSweep.until == 0 {
		lead.lastSweep.until = h.NowMs() + h.graceMs()
	} else if r.leftovers {
		next.Leftovers, lead.lastSweep = false, backoff{}
	}
	// An empty listing is not enough to clear the fence, because a listing can omit objects that exist.
	if next.Unknown = done.Audit.Unknown; next.Unknown == 0 && done.Count > 0 {
		next.Fence, next.FenceFrom = 0, 0
	}
	if lead.proposal == nil && next != rep.Pointer.Next() {
		h.propose(p, next)
		lead.repaired = r.all
	}
}

// verifying reports whether the result of a Verify, Claim or Compare action is still pending. These actions skip a
// partition that is being restored, because its audits wait for the end of the restore.
func (h *Host) verifying(p *partitionState) bool {
	if p.rep.Restoring {
		return false
	}
	lead := &p.lead
	return lead.audit || lead.repaired || lead.dryRunRequest != nil || lead.deleteUnknown || lead.scrub.urgent ||
		lead.acceptedLoss != nil || h.needsReview(p) || h.replacesDamaged(p) ||
		p.rep.Tiering.On && !p.rep.Pointer.Tiered && p.rep.Pointer.InUse()
}

// describeFindings reports the latest dry run if compared is true, and otherwise the latest audit.
func describeFindings(p *partitionState, s *tiermsg.PartitionStatus, compared bool) {
	f, missing, unknown := &p.findings, p.lead.missing, p.rep.Pointer.Unknown
	if compared {
		f, missing, unknown = &p.lead.dryRunResult, p.lead.dryRunLost, p.lead.dryRunResult.Unknown
		s.Auditing = p.lead.dryRunRequest != nil // a review may wait for the claim
	}
	s.Adopted, s.Expiring = tiermsg.Range{From: f.Adopted.From, To: f.Adopted.To}, f.Expiring
	s.Unknown, s.UnknownFrom, s.Kept = unknown, f.UnknownFrom, p.rep.Pointer.Keeps()
	for _, r := range missing {
		if start := p.rep.Pointer.LogStart; r.To > start {
			s.Missing = append(s.Missing, tiermsg.Range{From: max(r.From, start), To: r.To})
		}
	}
}
