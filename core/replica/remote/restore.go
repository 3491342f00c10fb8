package remote

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
)

// restorePlan returns the restore in progress and its entry for a partition, or nil.
func (h *Host) restorePlan(rep *replica.Replica) (*tier.Restore, *tier.RestoredPartition) {
	r := h.Committed.Restoring(rep.ID.Topic)
	if r == nil || int(rep.ID.Partition) >= len(r.Partitions) {
		return nil, nil
	}
	return r, &r.Partitions[rep.ID.Partition]
}

// restore performs a leader's next step in restoring a partition. If the restore uses objects of the source backup, the
// leader first commits a pointer to them, after which all replicas restart at the tier end. The leader then appends the
// remaining records in chunks, and stays at most one chunk ahead of the high watermark.
func (h *Host) restore(p *partitionState) {
	rep := p.rep
	r, plan := h.restorePlan(rep)
	if plan == nil || p.job != 0 || p.lead.proposal != nil || !h.retryDue(p) {
		return
	}
	switch {
	case plan.Start > plan.LogStart && rep.Pointer.Sequence == 0:
		h.startPartitionJob(p, &contract.TierJob{Kind: contract.TierAdopt, Restore: r})
	case rep.Ends.Log < plan.End && rep.HighWatermark() < p.lead.restored:
		rep.AwaitStable(p.lead.restored)
	case rep.Ends.Log < plan.End && plan.Start == plan.End:
		if h.hasSpaceFor(p, 0) {
			h.appendGap(rep, plan.End)
		}
		h.queue(p)
	case rep.Ends.Log < plan.End:
		h.startPartitionJob(p,
			&contract.TierJob{Kind: contract.TierRestore, Restore: r, Offset: max(rep.Ends.Log, plan.Start)})
	case rep.HighWatermark() < plan.End:
		rep.AwaitStable(plan.End)
	case rep.LogStart() < plan.LogStart:
		h.replica.MoveStart(rep, plan.LogStart)
		h.results.Started = append(h.results.Started, rep.ID)
	}
}

// restored reports whether all of a partition's offsets are committed.
func (h *Host) restored(rep *replica.Replica) bool {
	_, plan := h.restorePlan(rep)
	return plan != nil && rep.HighWatermark() >= plan.End && rep.LogStart() >= plan.LogStart
}

// appendGap fills the log up to an offset with batches that have no records.
func (h *Host) appendGap(rep *replica.Replica, next record.Offset) {
	for rep.Ends.Log < next {
		gap := record.Gap(rep.Ends.Log, next, rep.Assigned().LeaderEpoch)
		h.replica.AppendTo(rep, &gap)
	}
}

// hasSpaceFor reports whether the log directory has space for an append. If not, it delays the restore.
func (h *Host) hasSpaceFor(p *partitionState, bytes int) bool {
	if h.logdir.Fits(&h.logdir.Dirs[p.rep.Dir], int32(min(bytes, 1<<31-1))) {
		return true
	}
	h.increaseBackoff(&p.retry)
	p.problem = "the log directory is nearly full: delete topics or add space"
	return false
}

func (h *Host) appendRestored(p *partitionState, r *runningJob, done *contract.TierDone) {
	rep := p.rep
	_, plan := h.restorePlan(rep)
	if plan == nil || r.offset != max(rep.Ends.Log, plan.Start) || !h.hasSpaceFor(p, len(done.Batches)) {
		return
	}
	p.lead.restored = rep.Ends.Log
	for it := record.Batches(done.Batches); it.Next(); {
		b := it.Batch
		if b.BaseOffset < rep.Ends.Log || b.BaseOffset > max(rep.Ends.Log, plan.Start) || b.NextOffset() > plan.End {
			break
		}
		h.appendGap(rep, b.BaseOffset) // only below the log start
		h.replica.AppendTo(rep, &b)
	}
	if rep.Ends.Log == p.lead.restored {
		h.increaseBackoff(&p.retry)
		p.problem = fmt.Sprintf("the restore point has no batch that begins at offset %d", r.offset)
	}
}
