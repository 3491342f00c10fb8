package backup

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

const (
	// cutTimeoutMs is how long the coordinator waits for all brokers to record their cuts. Brokers that have paused
	// their transaction coordinators time out earlier.
	cutTimeoutMs = 3 * maxPauseMs
	// packTimeoutMs is how long the coordinator waits for live brokers to upload their packs.
	packTimeoutMs, throttledPackTimeoutMs = 30 * 60 * 1000, 24 * 3600 * 1000
	// pollMs is the polling interval while the check of the store's owner is pending.
	pollMs = 50
	// retryMs is the first delay after an aborted restore point. The delay doubles up to the backup interval.
	retryMs = 500
)

// coordinator is the state of the store coordinator, the one broker that starts, writes and expires restore points.
type coordinator struct {
	isCoordinator     bool
	minRequestedPoint int64 // the lowest restore point number that satisfies an operator's request
	lastBegunPoint    int64 // the latest restore point that this coordinator has requested
	lastBegunAt       int64
	failures          int // consecutive restore points that were not stored
	retryAt           int64

	number  int64 // the number of the restore point in progress
	phase   tier.Phase
	phaseAt int64
	endSent bool // the coordinator has sent Finish or Abandon

	job               contract.JobID
	jobWritesPoint    bool  // the job writes a restore point
	jobPoint          int64 // tier.Backup.Number at the job's start
	attempts          int
	cursor            string // see contract.TierWritePoint
	lastPointWithLoss int64  // the latest restore point that was stored despite lost offsets

	expiry expiry
	check  expiryCheck
	// expireWithoutKeyUpTo is the latest restore point that may expire although its encryption key is not configured.
	expireWithoutKeyUpTo int64
}

func (h *Host) wake(ms int64) { h.After(env.Key(env.TimerBackup, timerCoordinator), max(ms, 1)) }

// coordinate performs the store coordinator's next step.
func (h *Host) coordinate(b *tier.Backup) {
	c, cfg := &h.coordinator, &h.Config.Tier
	if !cfg.Backup && b.Oldest == 0 && b.Phase == tier.Idle || h.remote.Coordinator() != h.Self {
		*c = coordinator{job: c.job, jobWritesPoint: c.jobWritesPoint}
		h.remote.Resolve(contract.TierExpirePoints)
		h.remote.Resolve(contract.TierCheckExpiry)
		return
	}
	if !c.isCoordinator { // continue the previous coordinator's schedule
		c.isCoordinator, c.lastBegunAt = true,
			h.NowMs()-min(max(int64(h.Now.Wall-b.Newest.Time), 0), cfg.BackupIntervalMs)
	}
	if c.number != b.Number || c.phase != b.Phase {
		h.phaseChanged(b)
	}
	h.tick(b)
	h.checkExpired(b)
	switch {
	case b.Phase == tier.Idle:
		if !h.expirePoints(b) && cfg.Backup {
			h.beginIfDue(b)
		}
	case c.endSent:
	case b.Phase == tier.Writing:
		h.writePoint(b)
	default:
		h.watchBrokers(b)
	}
}

func (h *Host) phaseChanged(b *tier.Backup) {
	c := &h.coordinator
	if b.Phase == tier.Idle && b.Number > 0 && (c.phase != tier.Idle || c.lastBegunPoint == b.Number) {
		if b.Newest.Number == b.Number {
			c.failures, c.retryAt, h.blockedReason = 0, 0, ""
		} else {
			c.retryAt = h.NowMs() + min(int64(retryMs)<<min(c.failures, 20), h.Config.Tier.BackupIntervalMs)
			if c.failures++; h.blockedReason == "" {
				h.noteDelay(tiermsg.AbandonedElsewhere)
			}
		}
		if b.Newest.Number == b.Number && b.Newest.Partial {
			h.noteDelay("the latest point is partial, because some partitions have no leader")
		}
	}
	if !c.phase.Cutting() || !b.Phase.Cutting() || c.number != b.Number {
		c.phaseAt = h.NowMs()
	}
	c.number, c.phase, c.endSent, c.attempts = b.Number, b.Phase, false, 0
}

func (h *Host) beginIfDue(b *tier.Backup) {
	c, interval := &h.coordinator, h.Config.Tier.BackupIntervalMs
	at := c.lastBegunAt + interval
	if c.failures > 0 || c.minRequestedPoint > b.Newest.Number ||
		b.NewestIsDamaged() && b.Damaged != c.lastPointWithLoss {
		at = c.retryAt
	}
	if c.lastBegunPoint > b.Number { // the controller has not committed the Begin step yet
		at = c.lastBegunAt + cutTimeoutMs
	}
	if wait := at - h.NowMs(); wait > 0 {
		h.wake(wait)
		return
	}
	why := h.remote.Refusal()
	if other := h.Committed.BrokerWithoutBackup(); other != nil {
		why = fmt.Sprintf("broker %d does not have backup.enable", other.ID)
	} else if h.Committed.TierStore().ID.IsZero() {
		h.remote.SendStep(tiermsg.Step{}) // the first request enables the feature
	} else if why = h.remote.Probe(); why == "" && h.remote.Owns(false) {
		if wait := h.readyAt + interval - h.NowMs(); wait > 0 && c.minRequestedPoint == 0 && h.nothingToBackUp(b) {
			h.wake(wait)
			return
		}
		c.lastBegunPoint, c.lastBegunAt, h.blockedReason = b.Number+1, h.NowMs(), ""
		h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Begin, Number: c.lastBegunPoint})
		h.wake(cutTimeoutMs)
		return
	}
	if why == "" {
		h.wake(pollMs)
		return
	}
	h.noteDelay(why)
	h.wake(min(interval, 2*retryMs))
}

// nothingToBackUp reports whether a new cluster has no topic yet. The first restore point is then delayed by up to one
// interval.
func (h *Host) nothingToBackUp(b *tier.Backup) bool {
	for range h.Committed.Topics() {
		return false
	}
	return b.Number == 0
}

// watchBrokers aborts the restore point if a broker is fenced or does not report its progress in time.
func (h *Host) watchBrokers(b *tier.Backup) {
	limit := int64(cutTimeoutMs)
	if b.Phase == tier.Packing {
		if limit = packTimeoutMs; h.NodeConfig().Tier.CopyRate != 0 {
			limit = throttledPackTimeoutMs
		}
	}
	wait := h.coordinator.phaseAt + limit - h.NowMs()
	for _, id := range b.Brokers {
		broker, ok := h.Committed.Broker(id)
		if !slices.Contains(b.Reported, id) && (wait <= 0 || !ok || broker.Fenced) {
			h.abortPoint(b, fmt.Sprintf("broker %d has not finished its part of the point", id))
			return
		}
	}
	h.wake(wait)
}

func (h *Host) abortPoint(b *tier.Backup, why string) {
	h.coordinator.endSent = true
	h.noteDelay(why)
	h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Abandon, Number: b.Number})
}

func (h *Host) writePoint(b *tier.Backup) {
	c := &h.coordinator
	switch wait := c.retryAt - h.NowMs(); {
	case c.job != 0:
	case h.pointImage == nil || h.pointImageNumber != b.Number || c.lastBegunPoint != b.Number:
		h.abortPoint(b, "the store coordinator has changed during the point")
	case wait > 0:
		h.wake(wait)
	default:
		c.attempts, c.jobWritesPoint, c.jobPoint = c.attempts+1, true, b.Number
		c.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierWritePoint, Backup: b, Image: h.pointImage,
			Streams: h.expectedPartitions(h.pointImage), All: c.minRequestedPoint > b.Newest.Number, Cursor: c.cursor,
			Tokens: h.Committed.TierStore().Tokens})
	}
}

// expectedPartitions returns the partitions that a complete restore point contains.
func (h *Host) expectedPartitions(img *image.Image) (ids []stream.ID) {
	for t := range img.Topics() {
		cfg, _ := config.StoredTopic(h.NodeConfig(), config.Entries(img, image.ResourceTopic, t.Name))
		if !h.Config.Tier.BacksUp(t.Name) || cfg.Tiering.CopyDisabled || img.Restoring(t.ID) != nil ||
			img.Mirrored(t.ID).ReadOnly() {
			continue
		}
		for i := range t.Partitions {
			ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
		}
	}
	return ids
}

func (h *Host) onCoordinatorJob(done *contract.TierDone) {
	c, b := &h.coordinator, h.Committed.Backup()
	c.job = 0
	switch ok := done.Failure == contract.TierOK; {
	case !c.isCoordinator:
	case !c.jobWritesPoint:
		h.onExpired(done)
	case b.Number != c.jobPoint || b.Phase != tier.Writing:
	case ok:
		if c.endSent, c.cursor = true, done.Cursor; done.Count > 0 {
			c.lastPointWithLoss = b.Number
			h.remote.ReportDamage(b.Number, false)
		}
		h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Finish, Number: b.Number, Partial: done.Stored.Partial})
	case done.Failure == contract.TierMissing:
		h.remote.ReportDamage(b.Number, true)
		h.abortPoint(b, "the brokers are repairing the backup: "+done.Reason)
	case done.Failure == contract.TierUnavailable && c.attempts < packAttempts:
		c.retryAt = h.NowMs() + h.Config.Tier.BackoffMs*int64(c.attempts)
	default:
		h.abortPoint(b, "cannot write the point: "+done.Reason)
	}
}
