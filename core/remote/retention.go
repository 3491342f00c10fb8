package remote

import (
	"math"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
)

// cutoff returns the timestamp below which a partition's records have expired.
func (h *Host) cutoff(p *part) record.UnixMillis {
	if ms := p.rep.Retention.Ms; ms >= 0 && ms < int64(h.Now.Wall) {
		return h.Now.Wall - record.UnixMillis(ms)
	}
	return math.MinInt64
}

// expiredLocally returns the log start that retention leaves, if the local segments alone show that everything in the
// store has expired. Otherwise it returns 0. Retention thus frees the disk during an outage of the store.
func (h *Host) expiredLocally(p *part) record.Offset {
	rep, pointer := p.rep, &p.rep.Pointer
	if rep.Held {
		return 0
	}
	limits := rep.Retention
	if !pointer.Empty() && (pointer.MaxTimestamp >= h.cutoff(p) || pointer.Oldest.Time >= h.cutoff(p)) {
		limits.Ms = -1
	}
	if start := rep.Expired(limits, h.Now.Wall, rep.HighWatermark()); start > rep.Start && start >= pointer.End {
		return start
	}
	return 0
}

// expireJob drops the objects that retention or DeleteRecords has removed.
func (h *Host) expireJob(p *part) *contract.TierJob {
	rep := p.rep
	job := &contract.TierJob{Kind: contract.TierExpire, Pointer: h.current(rep), Before: math.MinInt64}
	pointer, oldest := &job.Pointer, rep.Pointer.Oldest
	switch {
	case p.lead.diverged:
		job.Pointer, job.All = rep.Pointer, true
		return job
	case oldest == tier.Oldest{}:
		return nil
	case pointer.Tiered:
		// Only committed objects count, and each offset counts once (KAFKA-17062).
		if rep.Retention.Bytes >= 0 {
			job.Excess = max(pointer.Bytes+bytesAboveTier(rep)-rep.Retention.Bytes, 0)
		}
		if oldest.End <= pointer.LogStart { // the sizes still include deleted records
			job.Excess = 0
		}
		job.Before = h.cutoff(p)
	}
	deleted := oldest.End <= pointer.LogStart
	if !deleted && oldest.Time >= job.Before && oldest.Bytes > job.Excess ||
		!p.lead.expires && !(deleted && p.lead.wantStart >= oldest.End) {
		return nil
	}
	return job
}

// bytesAboveTier returns the size of the segments that begin at or above the tier end. It omits a segment that the
// store has in part, so retention may keep too much until the next upload, but never too little.
func bytesAboveTier(rep *replica.Replica) (bytes int64) {
	segments := rep.Segments()
	for i := len(segments) - 1; i >= 0 && segments[i].Base >= rep.Pointer.End; i-- {
		bytes += int64(segments[i].Size)
	}
	return bytes
}

// purgeJob deletes the objects that neither the committed manifest nor a restore point needs.
func (h *Host) purgeJob(p *part) *contract.TierJob {
	pointer, lead, b := &p.rep.Pointer, &p.lead, h.Committed.Backup()
	if !lead.purges || pointer.Manifest == (tier.Name{}) || lead.purged >= pointer.Sequence ||
		b.Oldest == 0 && b.Phase != tier.Idle || b.Oldest != 0 && b.Oldest == lead.purgedPoint {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierPurge, Pointer: *pointer, Point: b.Oldest, Purged: lead.purged}
}

// audited takes the findings of an audit.
func (h *Host) audited(p *part, done *contract.TierDone) {
	lead := &p.lead
	lead.audit, lead.suspect, lead.auditAt, lead.missing = false, record.NoOffset, h.NowMs()+auditMs, done.Lost
	p.reading.failed = nil
	h.results.Readable = append(h.results.Readable, p.rep.ID)
	for _, lost := range done.Lost {
		h.Note(contract.NoteObjectsMissing, env.Text("topic", p.rep.Topic), env.Number("partition", p.rep.ID.Partition),
			env.Number("from", lost.From), env.Number("to", lost.To), env.Text("reason", lost.Why),
			env.Text("remedy", "restore the objects and run odradek tier verify, or accept the loss by deleting the "+
				"records up to there"))
	}
}

// suspect makes the leader audit a partition in which a job has missed an object.
func (h *Host) suspect(p *part, lost []contract.OffsetRange) {
	if p.lead.audit = true; len(lost) > 0 {
		p.lead.suspect = lost[0].From
	}
	h.queue(p)
}
