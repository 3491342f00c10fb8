package remote

import (
	"slices"

	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// A new replica of a tiered partition copies only the records after the tier end. The replica that a reassignment has
// removed may therefore have the last copy of earlier ones, and its log stays on disk until it has passed the check in
// discard.go. That needs no durable state: after a restart, the broker finds the log and checks it again.

// removal is the progress of a removed replica's check.
type removal uint8

const (
	notRemoved removal = iota
	checking
	checkingUrgently // the partition is assigned to this broker again, and its new replica waits
	checked
)

// MustCheck reports whether a log with the given offsets has records that other replicas leave to the store.
func (h *Host) MustCheck(id stream.ID, start, end record.Offset) bool {
	pointer := h.Committed.TierPointer(id.Topic, id.Partition)
	return pointer.Tiered && max(start, pointer.LogStart) < min(end, pointer.End)
}

// CheckRemoved begins the check of a replica that the broker no longer hosts. intact is false if its files may differ
// from its state in memory. When the check ends, the partition is queued as a local change.
func (h *Host) CheckRemoved(rep *replica.Replica, intact bool) {
	p := &partitionState{rep: rep, number: timerPartitions + h.NewID(), epoch: record.NoEpoch, removal: checking}
	p.discard.readOnly = !intact
	if h.removed == nil {
		h.removed = map[stream.ID]*partitionState{}
	}
	h.removed[rep.ID], h.byNumber[p.number] = p, p
	if h.Enabled() {
		h.queue(p)
	} else {
		h.reviewRemoved(p)
	}
}

// Removed returns the removed replica of a partition whose log is still on disk, or nil. done reports whether its check
// has ended.
func (h *Host) Removed(id stream.ID) (rep *replica.Replica, done bool) {
	if p := h.removed[id]; p != nil {
		return p.rep, p.removal == checked
	}
	return nil, false
}

// ForgetRemoved ends the check of a removed replica. It logs the offsets that the store lacks, and reports whether the
// log must be kept for them.
func (h *Host) ForgetRemoved(id stream.ID) (keep bool) {
	p := h.removed[id]
	p.gone = true
	h.resolveAll(p)
	delete(h.removed, id)
	delete(h.byNumber, p.number)
	h.Timers.Cancel(env.Key(env.TimerTier, p.number))
	return h.MustCheck(id, p.rep.Start, p.rep.Ends.Log) && len(h.rescue(p)) > 0
}

func (h *Host) reviewRemoved(p *partitionState) {
	rep := p.rep
	assigned := h.replica.CommittedPartition(rep)
	if p.gone || p.removal == checked || p.job != 0 || assigned == nil {
		return
	}
	rep.SetPointer(h.Committed.TierPointer(rep.ID.Topic, rep.ID.Partition), false)
	p.epoch = assigned.LeaderEpoch
	if slices.Contains(assigned.Replicas, h.Self) {
		p.removal = checkingUrgently
	}
	if !h.Enabled() {
		p.keepUnchecked()
	}
	if !rep.Pointer.Tiered || !h.checkBeforeDiscard(p) {
		p.removal = checked
		h.replica.QueueChanges(rep.ID)
	}
}
