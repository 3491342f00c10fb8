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
	// cuttingMs is how long the coordinator waits for all brokers to record their cuts. Brokers that have paused their
	// transaction coordinators time out earlier.
	cuttingMs = 3 * pauseMs
	// packingMs is how long the coordinator waits for live brokers to upload their packs.
	packingMs, throttledPackingMs = 30 * 60 * 1000, 24 * 3600 * 1000
	// pollMs is the polling interval while the check of the store's owner is pending.
	pollMs = 50
	// retryMs is the first delay after an aborted restore point. The delay doubles up to the backup interval.
	retryMs = 500
)

// coordinator is the state of the store coordinator, the one broker that starts, writes and expires restore points.
type coordinator struct {
	leads    bool
	wanted   int64 // the lowest restore point number that satisfies an operator's request
	begun    int64 // the latest restore point that this coordinator has requested
	begunAt  int64
	failures int // consecutive restore points that were not stored
	retryAt  int64

	number  int64 // the number of the restore point in progress
	phase   tier.Phase
	phaseAt int64
	ended   bool // the coordinator has sent Finish or Abandon

	job      contract.JobID
	writes   bool  // the job writes a restore point
	jobPoint int64 // tier.Backup.Number at the job's start
	attempts int
	cursor   string // see contract.TierWritePoint
	retaken  int64  // the latest restore point that was stored despite lost offsets

	expiry expiry
	check  expiryCheck
	// keylessUpTo is the latest restore point that may expire although its encryption key is not configured.
	keylessUpTo int64
}

func (h *Host) wake(ms int64) { h.After(env.Key(env.TimerBackup, timerCoordinator), max(ms, 1)) }

// coordinate performs the store coordinator's next step.
func (h *Host) coordinate(b *tier.Backup) {
	c, cfg := &h.coordinator, &h.Config.Tier
	if !cfg.Backup && b.Oldest == 0 && b.Phase == tier.Idle || h.remote.Coordinator() != h.Self {
		*c = coordinator{job: c.job, writes: c.writes}
		h.remote.Resolve(contract.TierExpirePoints)
		h.remote.Resolve(contract.TierCheckExpiry)
		return
	}
	if !c.leads { // continue the previous coordinator's schedule
		c.leads, c.begunAt = true, h.NowMs()-min(max(int64(h.Now.Wall-b.Newest.Time), 0), cfg.BackupIntervalMs)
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
	case c.ended:
	case b.Phase == tier.Writing:
		h.writePoint(b)
	default:
		h.watchBrokers(b)
	}
}

func (h *Host) phaseChanged(b *tier.Backup) {
	c := &h.coordinator
	if b.Phase == tier.Idle && b.Number > 0 && (c.phase != tier.Idle || c.begun == b.Number) {
		if b.Newest.Number == b.Number {
			c.failures, c.retryAt, h.blocked = 0, 0, ""
		} else {
			c.retryAt = h.NowMs() + min(int64(retryMs)<<min(c.failures, 20), h.Config.Tier.BackupIntervalMs)
			if c.failures++; h.blocked == "" {
				h.noteDelay("the latest point was abandoned: a leader has changed, or another broker could not " +
					"take part")
			}
		}
		if b.Newest.Number == b.Number && b.Newest.Partial {
			h.noteDelay("the latest point is partial, because some partitions have no leader")
		}
	}
	if !c.phase.Cutting() || !b.Phase.Cutting() || c.number != b.Number {
		c.phaseAt = h.NowMs()
	}
	c.number, c.phase, c.ended, c.attempts = b.Number, b.Phase, false, 0
}

func (h *Host) beginIfDue(b *tier.Backup) {
	c, interval := &h.coordinator, h.Config.Tier.BackupIntervalMs
	at := c.begunAt + interval
	if c.failures > 0 || c.wanted > b.Newest.Number || b.NewestIsDamaged() && b.Damaged != c.retaken {
		at = c.retryAt
	}
	if c.begun > b.Number { // the controller has not committed the Begin step yet
		at = c.begunAt + cuttingMs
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
		if wait := h.readyAt + interval - h.NowMs(); wait > 0 && c.wanted == 0 && h.nothingToBackUp(b) {
			h.wake(wait)
			return
		}
		c.begun, c.begunAt, h.blocked = b.Number+1, h.NowMs(), ""
		h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Begin, Number: c.begun})
		h.wake(cuttingMs)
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
	limit := int64(cuttingMs)
	if b.Phase == tier.Packing {
		if limit = packingMs; h.NodeConfig().Tier.CopyRate != 0 {
			limit = throttledPackingMs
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
	h.coordinator.ended = true
	h.noteDelay(why)
	h.remote.SendStep(tiermsg.Step{Kind: tiermsg.Abandon, Number: b.Number})
}

func (h *Host) writePoint(b *tier.Backup) {
	c := &h.coordinator
	switch wait := c.retryAt - h.NowMs(); {
	case c.job != 0:
	case h.closed == nil || h.closedPoint != b.Number || c.begun != b.Number:
		h.abortPoint(b, "the store coordinator has changed during the point")
	case wait > 0:
		h.wake(wait)
	default:
		c.attempts, c.writes, c.jobPoint = c.attempts+1, true, b.Number
		c.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierWritePoint, Backup: b, Image: h.closed,
			Streams: h.expectedPartitions(h.closed), All: c.wanted > b.Newest.Number, Cursor: c.cursor,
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
	case !c.leads:
	case !c.writes:
		h.onExpired(done)
	case b.Number != c.jobPoint || b.Phase != tier.Writing:
	case ok:
		if c.ended, c.cursor = true, done.Cursor; done.Count > 0 {
			c.retaken = b.Number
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
