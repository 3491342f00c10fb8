package backup

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// minBacklog is how many expired points may always wait for checks that read all content.
const minBacklog = 8

// expiryCheck is the coordinator's search for expired points that have the last copy of a record. It only reads, so it
// runs concurrently with new restore points. A new coordinator starts again at the oldest point.
type expiryCheck struct {
	job        contract.JobID
	point, cut int64 // the next to check. Earlier points may be deleted
	failures   int
	nextAt     int64
	passed     bool // the latest job has succeeded
	inherited  bool // point is the first that this coordinator checks

	kept    stream.ID   // whose unreadable object has stopped the check
	givenUp []stream.ID // the partitions that the operator does not want to restore from point
	keyless bool        // point has stopped the check, because its key is not configured
}

// advanceTo skips the points that have been deleted.
func (x *expiryCheck) advanceTo(oldest int64) {
	if x.job == 0 && x.point < oldest {
		*x = expiryCheck{point: oldest, inherited: x.point == 0}
	}
}

// horizon returns the number below which points have expired.
func (h *Host) horizon(b *tier.Backup) int64 {
	return min(b.Horizon(h.Config.Tier.BackupRetentionMs), b.Current(!h.Config.Tier.Backup))
}

// checkExpired starts the next check if that is due.
func (h *Host) checkExpired(b *tier.Backup) {
	x, horizon := &h.coordinator.check, h.horizon(b)
	x.advanceTo(b.Oldest)
	switch {
	case x.job != 0:
	case b.Oldest == 0 || x.point >= horizon:
		h.remote.Resolve(contract.TierCheckExpiry)
		x.kept, x.keyless = stream.ID{}, false
	case h.NowMs() < x.nextAt:
		h.After(env.Key(env.TimerBackup, timerCheck), x.nextAt-h.NowMs())
	case h.Committed.Borrows(): // nothing expires meanwhile
	case !h.remote.Owns(false): // a store that is not mounted would seem to have no points
		h.After(env.Key(env.TimerBackup, timerCheck), retryMs/5)
	default:
		x.job = h.remote.StartForeign(&contract.TierJob{Kind: contract.TierCheckExpiry, Backup: b, Image: h.Committed,
			Point: x.point, Excess: x.cut, Purged: horizon, Streams: h.coordinator.released(),
			All: h.readsContent(horizon)})
	}
}

// readsContent reports whether the next check reads whole objects. One broker cannot download all that a large cluster
// uploads, so it reads only footers while it is behind. But a corrupt object must not pass once it has caused a
// backlog, so it reads all content after a failure, and in the point at which its predecessor may have stopped.
func (h *Host) readsContent(horizon int64) bool {
	x, cfg := &h.coordinator.check, &h.Config.Tier
	keepsUp := horizon-x.point <= max(cfg.BackupRetentionMs/cfg.BackupIntervalMs/4, minBacklog)
	return keepsUp || !x.passed || x.inherited
}

// released returns what the next check skips. The zero ID stands for the points whose key is not configured.
func (c *coordinator) released() []stream.ID {
	if c.check.point <= c.keylessUpTo {
		return append(slices.Clone(c.check.givenUp), stream.ID{})
	}
	return c.check.givenUp
}

func (h *Host) onExpiryChecked(done *contract.TierDone) {
	x, cfg := &h.coordinator.check, &h.Config.Tier
	switch {
	case done.Failure != contract.TierOK:
		x.nextAt = h.NowMs() + min(cfg.BackoffMs<<min(x.failures, 20), cfg.BackoffMaxMs)
		x.job, x.kept, x.failures, x.passed = 0, done.Stream, x.failures+1, false
		x.keyless = done.UnknownKey && done.Stream == stream.ID{}
	case done.Point == x.point:
		*x = expiryCheck{point: x.point, cut: done.Count, givenUp: x.givenUp, passed: true, inherited: x.inherited}
	default:
		*x = expiryCheck{point: done.Point, cut: done.Count, passed: true}
	}
}

// giveUpRecords takes a verification with --delete-unknown. It applies only to the point that has been reported. A
// missing key is an exception: it concerns all topics and many points, and one consent releases them all.
func (h *Host) giveUpRecords(req *tiermsg.ManageTierRequest) {
	x := &h.coordinator.check
	if x.keyless && req.AllTopics {
		h.coordinator.keylessUpTo, x.failures, x.nextAt, h.changed = h.Committed.Backup().Number, 0, 0, true
	}
	if x.kept == (stream.ID{}) {
		return
	}
	x.givenUp, x.failures, x.nextAt, h.changed = slices.Clone(x.givenUp), 0, 0, true
	for t := range h.Committed.Topics() {
		if !req.AllTopics && !slices.Contains(req.Topics, t.Name) {
			continue
		}
		for i := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			lost := id == x.kept || h.Committed.TierPointer(t.ID, id.Partition).Damaged > 0
			if lost && !slices.Contains(x.givenUp, id) {
				x.givenUp = append(x.givenUp, id)
			}
		}
	}
}
