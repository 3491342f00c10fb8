package backup

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

const (
	// maxPauseMs is the longest time for which a restore point pauses the transaction coordinators.
	maxPauseMs = 1000
	// packAttempts is the maximum number of attempts to upload a pack.
	packAttempts = 4
	// maxPackWaitMs is how long a broker suspends retention and compaction while it cannot start to upload its pack.
	maxPackWaitMs = 60_000
)

// pointProgress is this broker's progress with one restore point.
type pointProgress struct {
	number int64
	phase  tier.Phase // the latest phase that this broker has started
	failed bool       // this broker has aborted the restore point

	paused          bool
	pausedAt        int64
	partitionsToCut []stream.ID // the partitions to cut before the phase is reported
	cuts            []contract.Cut

	pack      tier.Pack
	packingAt int64
	job       contract.JobID
	attempts  int
	retryAt   int64
	packed    bool
}

// packChain lists the packs that hold a partition's batches above its tier end offset. It includes only the packs of
// restore points that were stored.
type packChain struct {
	epoch record.Epoch
	packs []packRef // oldest first
}

// packRef is one pack of a chain, with the offset at which the partition's batches in that pack end.
type packRef struct {
	pack tier.Pack
	end  record.Offset
}

// phaseOf returns the phase in which a topic's partitions are cut.
func phaseOf(topic string) tier.Phase {
	switch topic {
	case config.Coordinators[config.TransactionCoordinator].Topic:
		return tier.Transactions
	case config.GroupsTopic:
		return tier.Offsets
	}
	return tier.Data
}

// followPoint performs this broker's next step of the restore point in progress.
func (h *Host) followPoint(b *tier.Backup) {
	p := &h.point
	if p.number != 0 && (b.Number != p.number || b.Phase == tier.Idle) {
		h.endPoint(b)
	}
	if review := h.Committed.TierStore().Review; review != h.review { // the store may have lost the packs
		h.chains, h.review = nil, review
	}
	if p.paused && b.Phase.Cutting() && h.NowMs()-p.pausedAt >= maxPauseMs {
		h.abandon("taking the cuts has lasted longer than one second: a broker or the controller is slow or down")
	}
	if b.Phase == tier.Idle || p.failed || !slices.Contains(b.Brokers, h.Self) ||
		len(h.replica.LocalChanges) > 0 && b.Phase.Cutting() {
		return
	}
	if p.number == 0 {
		if p.number = b.Number; !h.beginPoint(b) {
			return
		}
	}
	switch {
	case b.Phase.Cutting():
		h.cut(b.Phase)
	case b.Phase == tier.Packing:
		h.resumeTransactions()
		h.uploadPack()
	}
}

func (h *Host) beginPoint(b *tier.Backup) bool {
	why := h.remote.Probe()
	if !h.Config.Tier.Backup {
		why = fmt.Sprintf("broker %d does not have backup.enable", h.Self)
		// Otherwise compaction and retention would be blocked during that check.
	} else if why == "" && h.remote.IsNewOwner() {
		why = fmt.Sprintf("broker %d is still checking that no other cluster uses the store", h.Self)
	}
	for _, id := range h.replica.SortedReplicas() {
		if rep := h.replica.Replicas[id]; why == "" && h.backsUp(rep) {
			if why = h.remote.BehindWithUploads(rep); why != "" {
				why = notReady(rep, why)
			}
		}
	}
	switch {
	case slices.Contains(b.Reported, h.Self) && b.Phase == tier.Packing || b.Phase == tier.Writing:
		h.point.failed = true // this broker finished its steps before it restarted
		return false
	case b.Phase != tier.Transactions || slices.Contains(b.Reported, h.Self):
		why = fmt.Sprintf("broker %d has restarted during the point", h.Self)
	}
	if why != "" {
		h.abandon(why)
		return false
	}
	h.blockedReason, h.point.paused, h.point.pausedAt = "", true, h.NowMs()
	h.shards.PauseTransactions()
	h.After(env.Key(env.TimerBackup, timerPause), maxPauseMs)
	return true
}

func notReady(rep *replica.Replica, why string) string {
	return fmt.Sprintf("partition %s-%d is not ready: %s", rep.Topic, rep.ID.Partition, why)
}

func (h *Host) backsUp(rep *replica.Replica) bool {
	return rep.Leading() && rep.BackedUp && !rep.Restoring && !h.replica.ReadOnly(rep)
}

// cut records the end offsets of the partitions that belong to a phase. When all are recorded, it reports the phase to
// the controller.
func (h *Host) cut(phase tier.Phase) {
	p := &h.point
	first := p.phase != phase
	if first {
		p.phase, p.partitionsToCut = phase, slices.DeleteFunc(h.replica.SortedReplicas(), func(id stream.ID) bool {
			rep := h.replica.Replicas[id]
			return !h.backsUp(rep) || phaseOf(rep.Topic) != phase
		})
	}
	if len(p.partitionsToCut) == 0 && !first {
		return
	}
	for ; len(p.partitionsToCut) > 0; p.partitionsToCut = p.partitionsToCut[1:] {
		rep := h.replica.Replicas[p.partitionsToCut[0]]
		if rep == nil || !rep.Leading() {
			h.abandon(fmt.Sprintf("broker %d has stopped leading a partition", h.Self))
			return
		}
		// A new leader's high watermark may be below the offsets that the previous leader has acknowledged.
		end := rep.ReadEnd()
		if phase == tier.Transactions {
			end = h.shards.PausedAt(rep)
		}
		if !rep.Ready() || rep.ReadEnd() < max(end, rep.HighWatermark()) {
			return
		}
		c := h.cutOf(rep, end)
		if why := h.remote.Unpackable(rep, c.From, c.End); why != "" {
			h.abandon(notReady(rep, why))
			return
		}
		rep.Hold(true)
		p.cuts = append(p.cuts, c)
	}
	h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Report, Number: p.number, Phase: phase})
}

func (h *Host) cutOf(rep *replica.Replica, end record.Offset) contract.Cut {
	c := contract.Cut{Stream: rep.ID, Pointer: rep.Pointer, Epoch: rep.Assigned().LeaderEpoch,
		LogStart: min(max(rep.LogStart(), rep.Pointer.LogStart), end), End: end, Since: h.point.number}
	c.Pointer.Evidence = tier.Evidence{}
	c.From = min(max(c.LogStart, rep.Pointer.End), end)
	if earlier := h.earlierPacksOf(&c); len(earlier) > 0 {
		last := earlier[len(earlier)-1]
		c.From, c.Previous, c.Since = last.end, last.pack, earlier[0].pack.Point
	}
	return c
}

// earlierPacksOf returns the earlier packs that hold batches of a cut.
func (h *Host) earlierPacksOf(c *contract.Cut) []packRef {
	x, stored := h.chains[c.Stream], max(c.LogStart, c.Pointer.End)
	if x.epoch != c.Epoch {
		return nil
	}
	for len(x.packs) > 0 && x.packs[0].end <= stored {
		x.packs = x.packs[1:]
	}
	return x.packs
}

func (h *Host) resumeTransactions() {
	if p := &h.point; p.paused {
		p.paused, p.partitionsToCut = false, nil
		h.LongestPauseMs = max(h.LongestPauseMs, h.NowMs()-p.pausedAt)
		h.Timers.Cancel(env.Key(env.TimerBackup, timerPause))
		h.shards.ResumeTransactions()
	}
}

// releaseLogs lets retention and compaction change the logs again.
func (h *Host) releaseLogs() {
	for i := range h.point.cuts {
		if rep := h.replica.Replicas[h.point.cuts[i].Stream]; rep != nil {
			rep.Hold(false)
			h.replica.CatchUpCleaning(rep)
		}
	}
}

func (h *Host) abandon(why string) {
	p := &h.point
	p.failed, p.partitionsToCut = true, nil
	h.resumeTransactions()
	h.releaseLogs()
	h.noteDelay(why)
	h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Abandon, Number: p.number})
}

// endPoint discards the state of a restore point. If that point was stored, the next one reuses its packs.
func (h *Host) endPoint(b *tier.Backup) {
	p := &h.point
	h.resumeTransactions()
	h.releaseLogs()
	if p.packed && b.Newest.Number == p.number {
		chains := make(map[stream.ID]packChain, len(p.cuts))
		for i := range p.cuts {
			c := &p.cuts[i]
			pieces := h.earlierPacksOf(c)
			if c.From < c.End {
				pieces = append(pieces, packRef{p.pack, c.End})
			}
			if len(pieces) > 0 {
				chains[c.Stream] = packChain{c.Epoch, pieces}
			}
		}
		h.chains = chains
	}
	*p = pointProgress{}
}

func (h *Host) uploadPack() {
	p := &h.point
	if p.phase != tier.Packing {
		p.phase, p.packingAt = tier.Packing, h.NowMs()
	}
	switch wait := p.retryAt - h.NowMs(); {
	case p.packed || p.job != 0:
	case wait > 0:
		h.After(env.Key(env.TimerBackup, timerPack), wait)
	case h.remote.Owns(false):
		p.pack = tier.Pack{Point: p.number, Broker: h.Self, Random: h.Random.Uint64()}
		p.attempts++
		p.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierPack, Pack: p.pack, Cuts: p.cuts})
	case h.remote.Failing() != "" || h.NowMs()-p.packingAt >= maxPackWaitMs:
		h.abandon("the broker cannot check the owner of the store: " + h.remote.Failing())
	default:
		h.After(env.Key(env.TimerBackup, timerPack), pollMs)
	}
}

func (h *Host) onPacked(done *contract.TierDone) {
	p := &h.point
	p.job = 0
	switch {
	case p.failed:
	case done.Failure == contract.TierOK && !h.cutsAreValid():
		h.abandon(fmt.Sprintf("a log of broker %d has changed while it was being packed", h.Self))
	case done.Failure == contract.TierOK:
		p.packed = true
		h.releaseLogs()
		h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Report, Number: p.number, Phase: tier.Packing, Pack: p.pack})
	case done.Failure == contract.TierUnavailable && p.attempts < packAttempts:
		p.retryAt = h.NowMs() + h.Config.Tier.BackoffMs*int64(p.attempts)
	default:
		h.abandon("cannot upload the pack: " + done.Reason)
	}
}

// cutsAreValid reports whether the logs still contain the records up to their cuts. A replica that has become a
// follower may have been truncated after an unclean election, or been removed and created again.
func (h *Host) cutsAreValid() bool {
	return !slices.ContainsFunc(h.point.cuts, func(c contract.Cut) bool {
		rep := h.replica.Replicas[c.Stream]
		return c.From < c.End && (rep == nil || !rep.Held || rep.Cutting() || rep.Ends.Log < c.End ||
			rep.Epochs.At(c.End-1) > c.Epoch)
	})
}
