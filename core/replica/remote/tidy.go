package remote

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
)

// Records that were removed from a topic can share an object with records that remain. Such objects are replaced at
// intervals, so that the removed records leave the store soon after the last restore point that has them.

const (
	// rewritesPerRetention is the number of these intervals within backup.retention.ms.
	rewritesPerRetention = 4
	// The interval is at least minRewritePoints backup intervals or minRewriteMs, whichever is shorter.
	minRewritePoints, minRewriteMs = 8, 8000
)

// rewriteState is a leader's state for replacing objects that contain removed records.
type rewriteState struct {
	rewriteAt     int64
	intervalCount int
	trimPending   bool
	trimmed       record.Offset // the log start at the latest trim
	refresh       bool          // compaction has changed records that the store has
	surplus       int64         // see surplusOf; as of the latest complete upload
}

func (h *Host) rewriteIntervalMs() int64 {
	c := &h.Config.Tier
	return max(c.BackupRetentionMs/rewritesPerRetention, min(minRewritePoints*c.BackupIntervalMs, minRewriteMs))
}

func (h *Host) rewriteIfDue(p *partitionState) {
	rep, lead := p.rep, &p.lead
	if h.NowMs() < lead.rewriteAt {
		return
	}
	lead.rewriteAt, lead.intervalCount = h.NowMs()+h.rewriteIntervalMs(), lead.intervalCount+1
	lead.trimPending = h.pointerForNextManifest(rep).LogStart > lead.trimmed
	// A large log is uploaded again only once in each retention period.
	small := rep.Bytes() <= segmentsPerUpload*int64(h.Config.Tier.SegmentBytes)
	if rep.Compaction.On && (small || lead.intervalCount%rewritesPerRetention == 0) {
		lead.refresh = rep.Pointer.Bytes > 0 && surplusOf(rep, &rep.Pointer) != lead.surplus
	}
}

// surplusOf returns the size of a pointer's objects minus the size of the local segments below the pointer's end.
func surplusOf(rep *replica.Replica, pointer *tier.Pointer) int64 {
	surplus := pointer.Bytes
	for _, s := range rep.Segments() {
		if s.Base < pointer.End {
			surplus -= int64(s.Size)
		}
	}
	return surplus
}

func (h *Host) trimJob(p *partitionState) *contract.TierJob {
	pointer := h.pointerForNextManifest(p.rep)
	if !p.lead.trimPending || p.lead.diverged || pointer.Oldest.End <= pointer.LogStart || pointer.Borrowed > 0 {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierTrim, Pointer: pointer, Offset: pointer.LogStart}
}
