package backup

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// minBacklog is the number of unchecked, expired restore points up to which checks always read whole objects.
const minBacklog = 8

// expiryCheck is the coordinator's search for expired restore points that hold the last copy of a record. The search
// only reads, so it runs concurrently with new restore points. A new coordinator starts again at the oldest one.
type expiryCheck struct {
	job              contract.JobID
	point, cut       int64 // the next position to check; earlier restore points may be deleted
	failures         int
	nextAt           int64
	lastJobSucceeded bool // the latest job has succeeded
	isFirstPoint     bool // this coordinator has checked no earlier restore point

	blockedBy  stream.ID   // the partition whose unreadable object has stopped the check
	discarded  []stream.ID // the partitions whose records in point the operator has discarded
	keyMissing bool        // the check has stopped because the key of point is not configured
}

// advanceTo skips the restore points that have been deleted.
func (x *expiryCheck) advanceTo(oldest int64) {
	if x.job == 0 && x.point < oldest {
		*x = expiryCheck{point: oldest, isFirstPoint: x.point == 0}
	}
}

// horizon returns the number below which restore points have expired.
func (h *Host) horizon(b *tier.Backup) int64 {
	return min(b.Horizon(h.NodeConfig().Tier.BackupRetentionMs), b.Current(!h.Config.Tier.Backup))
}

// checkExpired starts the next check if that is due.
func (h *Host) checkExpired(b *tier.Backup) {
	x, horizon := &h.coordinator.check, h.horizon(b)
	x.advanceTo(b.Oldest)
	switch {
	case x.job != 0:
	case b.Oldest == 0 || x.point >= horizon:
		h.remote.Resolve(contract.TierCheckExpiry)
		x.blockedBy, x.keyMissing = stream.ID{}, false
	case h.NowMs() < x.nextAt:
		h.After(env.Key(env.TimerBackup, timerCheck), x.nextAt-h.NowMs())
	case h.Committed.Borrows(): // nothing expires while a restore uses borrowed objects
	case !h.remote.Owns(false): // an unmounted store would seem to have no restore points
		h.After(env.Key(env.TimerBackup, timerCheck), retryMs/5)
	default:
		x.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierCheckExpiry, Backup: b, Image: h.Committed,
			Point: x.point, Excess: x.cut, Purged: horizon, Streams: h.coordinator.skippedPartitions(),
			All: h.readsContent(horizon)})
	}
}

// readsContent reports whether the next check reads whole objects. One broker cannot download everything that a large
// cluster uploads, so the check reads only footers while it has a backlog. However, a corrupt object must not go
// undetected because of a backlog that it has caused. The check therefore reads whole objects after a failure, and in
// the restore point at which the previous coordinator may have stopped.
func (h *Host) readsContent(horizon int64) bool {
	x, cfg := &h.coordinator.check, &h.Config.Tier
	keepsUp := horizon-x.point <= max(cfg.BackupRetentionMs/cfg.BackupIntervalMs/4, minBacklog)
	return keepsUp || !x.lastJobSucceeded || x.isFirstPoint
}

// skippedPartitions returns the partitions that the next check skips. The zero ID represents the restore points whose
// encryption key is not configured.
func (c *coordinator) skippedPartitions() []stream.ID {
	if c.check.point <= c.expireWithoutKeyUpTo {
		return append(slices.Clone(c.check.discarded), stream.ID{})
	}
	return c.check.discarded
}

func (h *Host) onExpiryChecked(done *contract.TierDone) {
	x, cfg := &h.coordinator.check, &h.Config.Tier
	switch {
	case done.Failure != contract.TierOK:
		x.nextAt = h.NowMs() + min(cfg.BackoffMs<<min(x.failures, 20), cfg.BackoffMaxMs)
		x.job, x.blockedBy, x.failures, x.lastJobSucceeded = 0, done.Stream, x.failures+1, false
		x.keyMissing = done.UnknownKey && done.Stream == stream.ID{}
	case done.Point == x.point:
		*x = expiryCheck{point: x.point, cut: done.Count, discarded: x.discarded, lastJobSucceeded: true,
			isFirstPoint: x.isFirstPoint}
	default:
		*x = expiryCheck{point: done.Point, cut: done.Count, lastJobSucceeded: true}
	}
}

// acceptRecordLoss handles the verifications by which the operator lets a restore point expire
// although it may hold the last copy of records. The permission applies only to the restore point that was reported. A
// missing key is an exception: it affects all topics and many restore points, and one request covers them all.
func (h *Host) acceptRecordLoss(req *tiermsg.ManageTierRequest) {
	x := &h.coordinator.check
	if x.keyMissing && req.AllTopics && req.Permits(tiermsg.ReleaseLostKey) {
		h.coordinator.expireWithoutKeyUpTo, x.failures, x.nextAt, h.changed = h.Committed.Backup().Number, 0, 0, true
	}
	if x.blockedBy == (stream.ID{}) || !req.Permits(tiermsg.ReleasePoint) {
		return
	}
	x.discarded, x.failures, x.nextAt, h.changed = slices.Clone(x.discarded), 0, 0, true
	for t := range h.Committed.Topics() {
		if !req.AllTopics && !slices.Contains(req.Topics, t.Name) {
			continue
		}
		for i := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			lost := id == x.blockedBy || h.Committed.TierPointer(t.ID, id.Partition).Damaged > 0
			if lost && !slices.Contains(x.discarded, id) {
				x.discarded = append(x.discarded, id)
			}
		}
	}
}
