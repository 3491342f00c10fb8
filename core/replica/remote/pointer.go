package remote

import (
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
	"odradek/core/tier"
)

// Follow copies a partition's tier pointer and restore state from the committed metadata image to its replica. It is
// called before the replica is assigned its role.
func (h *Host) Follow(rep *replica.Replica) {
	if !h.Enabled() {
		return
	}
	pointer := h.Committed.TierPointer(rep.ID.Topic, rep.ID.Partition)
	rep.SetPointer(pointer, h.Committed.Restoring(rep.ID.Topic) != nil)
	p := h.parts[rep.ID]
	if p == nil && (pointer.InUse() || rep.Stored() || rep.Restoring) {
		p = &partitionState{rep: rep, number: timerPartitions + h.NewID(), epoch: record.NoEpoch}
		h.parts[rep.ID], h.byNumber[p.number] = p, p
	}
	if p == nil {
		return
	}
	if proposal := p.lead.proposal; proposal != nil && pointer.Sequence >= proposal.Sequence {
		p.lead.proposal, p.lead.accepted, p.lead.repaired = nil, false, false
	}
	if pointer.Damaged == 0 && !p.lead.audit && p.job == 0 && p.lead.proposal == nil {
		p.lead.missing = nil
	}
	updateStartInTier(p)
	h.queue(p)
}

// Assigned is called when a replica has taken its role.
func (h *Host) Assigned(rep *replica.Replica) {
	p := h.parts[rep.ID]
	if p == nil {
		return
	}
	epoch := record.NoEpoch
	if rep.Leading() {
		epoch = rep.Assigned().LeaderEpoch
	}
	if epoch != p.epoch {
		p.epoch, p.retry, p.problem = epoch, backoff{}, ""
		p.lead = h.newLeadership(rep)
		rep.SetExtending(false)
		h.resolveAll(p)
		p.lead.diverged = rep.Leading() && !rep.Pointer.Tiered && !rep.HasTierEnd()
		updateStartInTier(p)
	}
	// During a pause, only this leader's own DeleteRecords shows that a claim will not lower the log start again.
	keeps := p.lead.requestedStart <= rep.Start && h.KeepsLogStarts()
	if rep.Leading() && !keeps && h.replica.FollowTierStart(rep) {
		h.results.Started = append(h.results.Started, rep.ID)
	}
}

// newLeadership returns the initial state of a leader. It randomizes the first due times, so that the periodic jobs of
// different partitions do not run at the same time.
func (h *Host) newLeadership(rep *replica.Replica) leadership {
	within := func(ms int64) int64 { return h.NowMs() + int64(h.Random.N(uint64(ms))) }
	return leadership{retentionPending: true,
		// The previous leader may have lacked a copy of the lost objects, or not have finished its sweep.
		auditState: auditState{suspect: record.NoOffset, auditAt: auditMs/24 + within(auditMs-auditMs/24),
			audit: rep.Leading() && (rep.Pointer.Damaged > 0 || rep.Pointer.Unknown > 0)},
		rewriteState: rewriteState{rewriteAt: within(h.rewriteIntervalMs()),
			intervalCount: int(h.Random.N(rewritesPerRetention))},
		scrub: scrubPass{dueAt: within(h.Config.Tier.ScrubMs)}}
}

// PointerChanged is called when a partition's pointer was committed. It returns false if the replica must be assigned
// again instead: it may have to restart at the tier end or no longer has to, or it is not in its role yet.
func (h *Host) PointerChanged(id stream.ID) bool {
	rep := h.replica.Replicas[id]
	if rep == nil || !h.Enabled() {
		return true
	}
	was := rep.LogStart()
	h.Follow(rep)
	if p := h.parts[id]; p != nil && p.restart.wanted {
		p.restart.wanted = rep.Pointer.Tiered && !rep.HasTierEnd() // until MustRestart decides again
		return false
	}
	if c := h.replica.CommittedPartition(rep); c == nil || c.LeaderEpoch != rep.Assigned().LeaderEpoch ||
		rep.Cutting() || rep.Pointer.Tiered && !rep.HasTierEnd() {
		return false
	}
	if h.Assigned(rep); rep.Leading() && rep.LogStart() != was {
		h.replica.StartMoved(rep)
		h.results.Started = append(h.results.Started, id)
	}
	h.results.Readable = append(h.results.Readable, id) // a read may have waited for a repair
	return true
}

// updateStartInTier decides whether the log start offset may advance only through a committed tier pointer. A proposed
// pointer is considered too: if it makes a backup readable, it would bring back the records that were deleted locally
// in the meantime.
func updateStartInTier(p *partitionState) {
	next := p.lead.proposal
	p.rep.SetStartInTier(p.rep.Pointer.Tiered || next != nil && next.Tiered && !next.Empty())
}

// DeleteBelow starts to move the log start of a partition for which StartInTier is set.
func (h *Host) DeleteBelow(rep *replica.Replica, start record.Offset) {
	if p := h.parts[rep.ID]; p != nil && start > p.lead.requestedStart {
		p.lead.requestedStart = start
		h.queue(p)
	}
}

// withRequestedStart returns the next pointer, whose log start offset is at least start and that of DeleteRecords.
func (h *Host) withRequestedStart(p *partitionState, start record.Offset) tier.Pointer {
	next := startingAt(p.rep, p.rep.Pointer.Next(), max(start, p.lead.requestedStart))
	next.DeletedBelow = max(next.DeletedBelow, p.lead.requestedStart)
	return next
}

// startingAt returns a pointer with a higher log start offset. If no records remain in the store, the pointer keeps the
// leader epoch of the preceding offset, so that a later leader can check whether its log matches.
func startingAt(rep *replica.Replica, pointer tier.Pointer, start record.Offset) tier.Pointer {
	moved := pointer.StartingAt(start)
	if moved.End != pointer.End {
		moved.LastEpoch = rep.Epochs.At(moved.End - 1)
	}
	return moved
}

// localStart returns the first local offset that no DeleteRecords is about to remove.
func (h *Host) localStart(rep *replica.Replica) record.Offset {
	return rep.RequestedStart()
}

// pointerForNextManifest returns the committed pointer with the log start offset that the next manifest should have.
func (h *Host) pointerForNextManifest(rep *replica.Replica) tier.Pointer {
	if rep.Pointer.Tiered && !rep.Pointer.Empty() {
		return rep.Pointer
	}
	return startingAt(rep, rep.Pointer, h.localStart(rep))
}

// wantsTier reports whether a topic's records should be read from the store. It also checks the stored topic property,
// because a broker whose own configuration disables that property must not discard the topic's uploaded records.
func (h *Host) wantsTier(rep *replica.Replica) bool {
	if rep.Tiering.On || !rep.Pointer.Tiered {
		return rep.Tiering.On
	}
	return slices.ContainsFunc(h.Committed.Config(image.ResourceTopic, rep.Topic), func(e image.ConfigEntry) bool {
		return e.Name == "remote.storage.enable" && strings.EqualFold(strings.TrimSpace(e.Value), "true")
	})
}
