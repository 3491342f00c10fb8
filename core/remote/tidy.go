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
	// tidiesPerRetention is the number of these intervals within backup.retention.ms.
	tidiesPerRetention = 4
	// The interval is at least minTidyPoints backup intervals or minTidyMs, whichever is shorter.
	minTidyPoints, minTidyMs = 8, 8000
)

// tidying is a leader's state for replacing objects that contain removed records.
type tidying struct {
	tidyAt  int64
	tidies  int
	trims   bool
	trimmed record.Offset // the log start at the latest trim
	refresh bool          // compaction has changed records that the store has
	surplus int64         // see surplusOf; as of the latest complete upload
}

func (h *Host) tidyMs() int64 {
	c := &h.Config.Tier
	return max(c.BackupRetentionMs/tidiesPerRetention, min(minTidyPoints*c.BackupIntervalMs, minTidyMs))
}

func (h *Host) tidyIfDue(p *part) {
	rep, lead := p.rep, &p.lead
	if h.NowMs() < lead.tidyAt {
		return
	}
	lead.tidyAt, lead.tidies = h.NowMs()+h.tidyMs(), lead.tidies+1
	lead.trims = h.pointerForNextManifest(rep).LogStart > lead.trimmed
	// A large log is uploaded again only once in each retention period.
	small := rep.Bytes() <= segmentsPerUpload*int64(h.Config.Tier.SegmentBytes)
	if rep.Compaction.On && (small || lead.tidies%tidiesPerRetention == 0) {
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

func (h *Host) trimJob(p *part) *contract.TierJob {
	pointer := h.pointerForNextManifest(p.rep)
	if !p.lead.trims || p.lead.diverged || pointer.Oldest.End <= pointer.LogStart || pointer.Borrowed > 0 {
		return nil
	}
	return &contract.TierJob{Kind: contract.TierTrim, Pointer: pointer, Offset: pointer.LogStart}
}
