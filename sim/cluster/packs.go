package cluster

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/sim/mark"
)

// packUpload is a process's latest upload of a pack for a restore point.
type packUpload struct {
	job     contract.JobID
	point   int64
	logs    []stream.ID
	delayed bool // the store was unavailable during an attempt, and no later attempt has ended otherwise
}

// trackPack records the start and the result of each upload of a pack.
func (n *Node) trackPack(ev *contract.Event) {
	pack := &n.P.Watched.pack
	if ev.Kind == contract.EvTier && ev.Job == pack.job {
		pack.delayed = ev.Tier.Failure == contract.TierUnavailable
	}
	for i := range n.P.Fx.Jobs {
		job := &n.P.Fx.Jobs[i]
		if job.Kind != contract.JobTier || job.Tier.Kind != contract.TierPack {
			continue
		}
		point := job.Tier.Pack.Point
		*pack = packUpload{job: job.ID, point: point, delayed: pack.delayed && pack.point == point}
		for j := range job.Tier.Cuts {
			pack.logs = append(pack.logs, job.Tier.Cuts[j].Stream)
		}
	}
}

// RetriesPackOf reports whether the node must upload a pack with the given log again, because the store was
// unavailable. The log must not change until then.
func (n *Node) RetriesPackOf(id stream.ID) bool {
	pack, backup := &n.P.Watched.pack, n.P.View.Image.Backup()
	isCurrent := backup.Number == pack.point && backup.Phase == tier.Packing
	return n.W.Exempt(pack.delayed && isCurrent && slices.Contains(pack.logs, id), mark.ExemptFailedPack)
}
