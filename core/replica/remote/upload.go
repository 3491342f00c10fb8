package remote

import (
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// segmentsPerUpload limits the objects of one job. A higher limit would write fewer manifests, but more work would be
// repeated after a failure.
const segmentsPerUpload = 8

// rollIfDue closes the active segment of an idle partition, so that it can be uploaded.
func (h *Host) rollIfDue(p *partitionState) {
	rep, lead := p.rep, &p.lead
	segments := rep.Segments()
	if !uploadsEnabled(rep) || len(segments) == 0 || segments[len(segments)-1].Size == 0 {
		return
	}
	if base := segments[len(segments)-1].Base; lead.activeSince == 0 || base != lead.activeBase {
		lead.activeBase, lead.activeSince = base, h.NowMs()+1
	}
	// Until the segment is uploaded, its batches are stored in packs. These packs also retain records that other
	// partitions have deleted.
	age := h.NowMs() - lead.activeSince
	old := age >= h.Config.Tier.SegmentMs || rep.BackedUp && age >= h.rewriteIntervalMs()
	// No pack can hold a corrupt batch, so restore points fail until an upload has moved the tier end past it.
	corrupt := !repairable(rep) && rep.LostWithin(max(lead.activeBase, rep.Pointer.End), rep.Ends.Log)
	if old || corrupt || rep.Tiering.On && rep.Expired(rep.LocalRetention(), h.Now.Wall, rep.Ends.Log) == rep.Ends.Log {
		rep.Rest(h.Now.Wall, rep.Roll.Index)
		h.replica.Roll(rep, rep.Ends.Log)
	}
}

func uploadsEnabled(rep *replica.Replica) bool { return rep.Stored() && !rep.Tiering.CopyDisabled }

// uploadJob returns a job that uploads the next closed segments. A segment is uploaded only if the outcome of all its
// transactions is final.
func (h *Host) uploadJob(p *partitionState) *contract.TierJob {
	rep := p.rep
	if !uploadsEnabled(rep) || p.lead.diverged || rep.Compacting() {
		return nil
	}
	job := &contract.TierJob{Kind: contract.TierUpload, Pointer: h.pointerForNextManifest(rep),
		Epochs: rep.Epochs.Entries(),
		Now:    h.Now.Wall, Alone: !repairable(rep)}
	if start := h.localStart(rep); needsFullUpload(p) {
		// The new objects must reach the old tier end, because other replicas have removed tombstones up to that
		// offset.
		ranges := h.closedRanges(rep, start, len(rep.Segments()))
		if len(ranges) > 0 && ranges[len(ranges)-1].To >= job.Pointer.End {
			job.All, job.Ranges = true, ranges
			return job
		}
	}
	job.Ranges = h.closedRanges(rep, max(job.Pointer.End, rep.Start), h.Config.Limits.Of(segmentsPerUpload))
	if len(job.Ranges) == 0 {
		return nil
	}
	return job
}

// needsFullUpload reports whether a partition's backup should be uploaded again, because compaction has changed the log
// or some of its objects are lost. A corrupt log must not replace its backup, which would then lack the corrupt offsets
// without a record of the damage.
func needsFullUpload(p *partitionState) bool {
	rep, pointer := p.rep, &p.rep.Pointer
	return !pointer.Tiered && len(rep.Lost) == 0 &&
		(pointer.Damaged > 0 || rep.Compaction.On && (p.lead.refresh || pointer.Bytes > 2*rep.Bytes()))
}

// replacesDamaged reports whether an upload is about to replace a backup that has lost objects.
func (h *Host) replacesDamaged(p *partitionState) bool {
	rep := p.rep
	if rep.Pointer.Tiered || rep.Pointer.Damaged == 0 || len(rep.Lost) > 0 {
		return false
	}
	job := h.uploadJob(p)
	return rep.Compacting() || job != nil && job.All
}

// closedRanges returns up to n closed segments from an offset on that may be uploaded now. If these segments are
// corrupt beyond repair, it returns an empty range at their end.
func (h *Host) closedRanges(rep *replica.Replica, from record.Offset, n int) (ranges []contract.OffsetRange) {
	segments, after, start := rep.Segments(), rep.Bytes(), from
	for i := 0; i+1 < len(segments) && len(ranges) < n; i++ {
		s, end := &segments[i], segments[i+1].Base
		if after -= int64(s.Size); end <= from {
			continue
		}
		if end > h.replica.Decided(rep) {
			rep.AwaitStable(end)
			break
		}
		if rep.Tiering.On && !rep.BackedUp && !rep.Tiering.MayCopy(s.Age(h.Now.Wall), after) {
			break
		}
		if rep.LostWithin(from, end) {
			if len(ranges) == 0 && !repairable(rep) {
				if intact := firstIntact(rep, from, end); intact.From < intact.To {
					return []contract.OffsetRange{intact}
				}
				from = end
				continue
			}
			break
		}
		ranges, from = append(ranges, contract.OffsetRange{From: from, To: end}), end
	}
	if len(ranges) == 0 && from > start {
		return []contract.OffsetRange{{From: from, To: from}}
	}
	return ranges
}

// repairable reports whether another replica may still supply the records that are corrupt on the leader.
func repairable(rep *replica.Replica) bool { return len(rep.Assigned().Replicas) > 1 }

// firstIntact returns the first intact offset range of a segment. The manifest records the preceding offsets as
// damaged, so that a corrupt batch in the only replica does not block the partition's uploads permanently.
func firstIntact(rep *replica.Replica, from, end record.Offset) contract.OffsetRange {
	for _, lost := range rep.Lost {
		if lost.From <= from && from < lost.To {
			from = lost.To
		}
	}
	return contract.OffsetRange{From: from, To: rep.IntactEnd(from, end)}
}

// pendingUploadBytes measures the segments that contain offsets at or above the tier end. It returns the size of the
// closed segments, the size of all of them, and the number of closed segments.
func pendingUploadBytes(rep *replica.Replica) (closed, all int64, count int) {
	segments := rep.Segments()
	for i := len(segments) - 1; i >= 0; i-- {
		if segmentEnd(segments, i, rep.Ends.Log) <= rep.Pointer.End {
			break
		}
		if all += int64(segments[i].Size); i+1 < len(segments) {
			closed, count = closed+int64(segments[i].Size), count+1
		}
	}
	return closed, all, count
}

func segmentEnd(segments []stream.Segment, i int, logEnd record.Offset) record.Offset {
	if i+1 < len(segments) {
		return segments[i+1].Base
	}
	return logEnd
}

// BehindWithUploads returns why a restore point cannot include a partition yet, or "". It queues a partition that is
// behind, which might otherwise stay idle until the next interval.
func (h *Host) BehindWithUploads(rep *replica.Replica) (why string) {
	if p := h.parts[rep.ID]; p != nil {
		if why = h.whyBehind(p); why != "" {
			h.queue(p)
		}
	}
	return why
}

func (h *Host) whyBehind(p *partitionState) string {
	rep := p.rep
	if p.lead.diverged || !rep.Pointer.Tiered && !rep.HasTierEnd() {
		return "its backup has records that the leader lacks, and is being replaced"
	}
	if h.needsReview(p) || p.lead.repaired || h.replacesDamaged(p) || rep.Pointer.Excluded != 0 {
		return strings.TrimSuffix("its objects are being checked: "+p.problem, ": ")
	}
	if closed, _, _ := pendingUploadBytes(rep); closed > segmentsPerUpload*int64(h.Config.Tier.SegmentBytes) &&
		len(h.closedRanges(rep, max(rep.Pointer.End, rep.Start), 1)) > 0 {
		return "its closed segments are still being uploaded"
	}
	return ""
}
