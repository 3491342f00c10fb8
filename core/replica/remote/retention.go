package remote

import (
	"math"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
)

// cutoff returns the timestamp below which a partition's records have expired.
func (h *Host) cutoff(p *partitionState) record.UnixMillis {
	if ms := p.rep.Retention.Ms; ms >= 0 && ms < int64(h.ExpiryTimeFor(ms)) {
		return h.ExpiryTimeFor(ms) - record.UnixMillis(ms)
	}
	return math.MinInt64
}

// expiredLocally returns the log start offset after retention, if the local segments are enough to prove that all
// records in the store have expired. Otherwise it returns 0. This lets retention free disk space during an outage of
// the store.
func (h *Host) expiredLocally(p *partitionState) record.Offset {
	rep, pointer := p.rep, &p.rep.Pointer
	// Restored metadata may specify a shorter retention than the one that applied when the objects were stored.
	if rep.Held || h.DeletionsPaused() || h.owner.mayBeRestored() {
		return 0
	}
	limits := rep.Retention
	if !pointer.Empty() && (pointer.MaxTimestamp >= h.cutoff(p) || pointer.Oldest.Time >= h.cutoff(p)) {
		limits.Ms = -1
	}
	end := min(rep.HighWatermark(), h.replica.HoldLimit(rep))
	now := h.ExpiryTimeFor(limits.Ms)
	hasExpired := func(start record.Offset) bool { return start > rep.Start && start >= pointer.End }
	if !hasExpired(rep.Expired(limits, now, end)) { // the common case, which needs no survey
		return 0
	}
	if start := rep.ExpiredSinceArrival(limits, h.replica.Arrivals(rep), now, end); hasExpired(start) {
		return start
	}
	return 0
}

// expireJob drops the objects that retention or DeleteRecords has removed.
func (h *Host) expireJob(p *partitionState) *contract.TierJob {
	rep := p.rep
	job := &contract.TierJob{Kind: contract.TierExpire, Pointer: h.pointerForNextManifest(rep), Before: math.MinInt64}
	pointer, oldest := &job.Pointer, rep.Pointer.Oldest
	limit := h.replica.HoldLimit(rep)
	switch {
	case p.lead.diverged:
		job.Pointer, job.All = rep.Pointer, true
		return job
	case oldest == tier.Oldest{} && pointer.Damaged > 0 && pointer.Empty(): // all offsets were corrupt, and are deleted
		return job
	case oldest == tier.Oldest{}:
		return nil
	case oldest.End > limit: // the Iceberg table lacks some of its records
	case pointer.Tiered && !h.DeletionsPaused():
		// Only committed objects count, and each offset counts once (KAFKA-17062).
		if rep.Retention.Bytes >= 0 {
			job.Excess = max(pointer.Bytes+bytesAboveTier(rep)-rep.Retention.Bytes, 0)
		}
		if oldest.End <= pointer.LogStart { // the sizes still include deleted records
			job.Excess = 0
		}
		job.Before = h.cutoff(p)
		if limit != replica.NoHold {
			job.Offset = limit
		}
		if p.lead.retentionPending {
			h.spareLateArrivals(rep, job)
		}
	}
	deleted := oldest.End <= pointer.LogStart
	if !deleted && oldest.Time >= job.Before && oldest.Bytes > job.Excess ||
		!p.lead.retentionPending && !(deleted && p.lead.requestedStart >= oldest.End) {
		return nil
	}
	return job
}

// spareLateArrivals keeps a job from expiring records by time that have arrived within retention.ms.
func (h *Host) spareLateArrivals(rep *replica.Replica, job *contract.TierJob) {
	young := h.replica.Arrivals(rep).FirstYoung(rep.Retention.Ms, h.ExpiryTimeFor(rep.Retention.Ms))
	switch {
	case young >= rep.Pointer.End:
	case young < rep.Pointer.Oldest.End || rep.Pointer.Oldest.Time >= job.Before: // only the size limit applies
		job.Before = math.MinInt64
	case job.Offset == 0 || young < job.Offset:
		job.Offset = young
	}
}

// bytesAboveTier returns the size of the segments that begin at or above the tier end. It omits a partially uploaded
// segment, so retention may keep too much until the next upload, but never too little.
func bytesAboveTier(rep *replica.Replica) (bytes int64) {
	segments := rep.Segments()
	for i := len(segments) - 1; i >= 0 && segments[i].Base >= rep.Pointer.End; i-- {
		bytes += int64(segments[i].Size)
	}
	return bytes
}

// oldestPointOf returns the oldest restore point that may refer to objects of a partition, or 0. ok is false while that
// cannot be determined.
func (h *Host) oldestPointOf(p *partitionState) (point int64, ok bool) {
	b, excluded := h.Committed.Backup(), p.rep.Pointer.Excluded
	switch {
	case b.Forked():
		return 0, false
	case excluded != 0 && !p.rep.BackedUp && pointsAreLater(b, excluded-1):
		return 0, true
	}
	return b.Oldest, b.Oldest != 0 || b.Phase == tier.Idle
}

// purgeJob deletes the objects that neither the committed manifest nor a restore point needs.
func (h *Host) purgeJob(p *partitionState) *contract.TierJob {
	pointer, lead := &p.rep.Pointer, &p.lead
	point, ok := h.oldestPointOf(p)
	if !ok || !lead.purgePending || pointer.Manifest == (tier.Name{}) || lead.purged >= pointer.Sequence ||
		point != 0 && point == lead.purgedPoint {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierPurge, Pointer: *pointer, Point: point, Purged: lead.purged}
}

// nextExclusionPointer returns a new pointer if the partition was added to or excluded from the backup. A leader
// proposes each change only once, because a controller of format version 2 drops the field.
func (h *Host) nextExclusionPointer(p *partitionState) (next tier.Pointer, ok bool) {
	rep, stamped, b := p.rep, &p.lead.stamped, h.Committed.Backup()
	switch next = rep.Pointer.Next(); {
	case rep.BackedUp && next.Excluded != 0 && !stamped[0]:
		next.Excluded, *stamped = 0, [2]bool{true, false}
	case !rep.BackedUp && next.Excluded == 0 && next.Manifest != tier.Name{} && b.Oldest != 0 && !stamped[1]:
		next.Excluded, *stamped = b.Number+1, [2]bool{false, true}
	default:
		return next, false
	}
	return next, true
}
