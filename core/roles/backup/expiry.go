package backup

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/tier"
)

// These constants bound the interval between two ticks of the expiry clock. If the coordinator is replaced, the time
// since its latest tick is not counted.
const minTickMs, maxTickMs = 50, 60_000

// expiry is the coordinator's state for expiring restore points. See tier.Tick.
type expiry struct {
	seen          bool
	clock, seenAt int64 // tier.Backup.Clock, and when that value was first read
	sentAt        int64 // when an uncommitted tick was sent, or 0

	horizon  int64 // the expiry horizon of the latest job
	nextAt   int64 // the earliest time of another job with that horizon
	failures int
}

// tick advances the expiry clock while any restore point has been superseded by a newer one.
func (h *Host) tick(b *tier.Backup) {
	x, cfg, now := &h.coordinator.expiry, &h.NodeConfig().Tier, h.NowMs()
	if !x.seen || x.clock != b.Clock {
		x.seen, x.clock, x.seenAt, x.sentAt = true, b.Clock, now, 0
	}
	if b.Oldest == 0 || b.Oldest >= b.Current(!cfg.Backup) {
		return
	}
	period := min(max(min(cfg.BackupIntervalMs, cfg.BackupRetentionMs/4), minTickMs), maxTickMs)
	// The clock has a resolution of one millisecond, so subtract one to avoid counting time that has not passed.
	elapsed, at := now-x.seenAt-1, max(x.seenAt, x.sentAt)+period
	if x.sentAt == 0 && b.NeedsMark(b.Clock+elapsed, cfg.BackupRetentionMs, !cfg.Backup) {
		at = x.seenAt + 2
	}
	if now >= at {
		x.sentAt, at = now, now+period
		h.remote.SendTick(tier.Tick{From: b.Clock, ElapsedMs: elapsed, RetentionMs: cfg.BackupRetentionMs,
			Disabled: !cfg.Backup})
	}
	h.After(env.Key(env.TimerBackup, timerTick), at-now)
}

// expirePoints starts to delete expired restore points if a deletion is due. It reports whether the next restore point
// must wait.
func (h *Host) expirePoints(b *tier.Backup) (busy bool) {
	c := &h.coordinator
	if c.job != 0 {
		return true
	}
	x, horizon := &c.expiry, min(h.horizon(b), c.check.point)
	if b.Oldest == 0 || b.Oldest >= horizon || h.Committed.Borrows() {
		h.remote.Resolve(contract.TierExpirePoints)
		return false
	}
	// The next attempt happens when the tick timer fires.
	if (horizon == x.horizon || x.failures > 0) && h.NowMs() < x.nextAt {
		return false
	}
	if !h.remote.Owns(true) {
		h.After(env.Key(env.TimerBackup, timerExpiry), retryMs/5)
		return false
	}
	c.jobWritesPoint, c.jobPoint, x.horizon = false, b.Number, horizon
	c.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierExpirePoints, Backup: b, Point: horizon})
	return true
}

func (h *Host) onExpired(done *contract.TierDone) {
	c, cfg := &h.coordinator, &h.Config.Tier
	x, wait := &c.expiry, cfg.BackupIntervalMs
	if x.failures++; done.Failure != contract.TierOK {
		wait = min(cfg.BackoffMs<<min(x.failures-1, 20), cfg.BackoffMaxMs)
	} else if x.failures = 0; done.Point != h.Committed.Backup().Oldest && (done.Point != 0 || !cfg.Backup) {
		// A stale listing can omit restore points. While backup is enabled, the newest one always exists, so an empty
		// result is ignored.
		h.remote.SendOldest(done.Point, c.jobPoint)
	}
	x.nextAt = h.NowMs() + wait
	h.After(env.Key(env.TimerBackup, timerExpiry), wait)
}
