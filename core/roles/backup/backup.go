// Package backup takes restore points. Each broker records an end offset (a cut) for every partition that it leads, and
// uploads the records up to these offsets as one object (a pack). One broker, the store coordinator, starts, writes and
// expires the restore points. See design record 72.
package backup

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/replica"
	"odradek/core/replica/remote"
	"odradek/core/roles/shards"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// Host runs the steps of each restore point on this broker.
type Host struct {
	*env.Env
	replica *replica.Logs
	remote  *remote.Host
	shards  *shards.Host

	point       pointProgress
	chains      map[stream.ID]packChain
	review      uint64 // the value of tier.Store.Review when chains was last reset
	coordinator coordinator

	started         bool
	changed         bool  // the metadata image has changed, or a timer has fired
	readyAt         int64 // in milliseconds, like the other times in this package
	blockedReason   string
	blockedLoggedAt int64 // when the blockedReason was last logged

	// completeAt is when the latest complete restore point was taken, on this process's monotonic clock. pointTakenAt
	// is when the restore point pointTakenNumber was taken, the latest one in which this process took part.
	completeAt, pointTakenAt, pointTakenNumber int64

	// pointImage is the metadata image at the time of the restore point pointImageNumber.
	pointImage       *image.Image
	pointImageNumber int64

	LongestPauseMs int64 // the longest pause of the transaction coordinators since startup
}

// The IDs of TimerBackup.
const (
	timerPause uint64 = iota
	timerPack
	timerCoordinator
	timerTick
	timerExpiry
	timerCheck
)

// New returns a Host that uses the given components.
func New(env *env.Env, replica *replica.Logs, remote *remote.Host, shards *shards.Host) *Host {
	return &Host{Env: env, replica: replica, remote: remote, shards: shards}
}

// Start is called when the broker is ready.
func (h *Host) Start() {
	h.updateCompleteTime()
	h.started, h.changed, h.readyAt = h.remote.Enabled(), true, h.NowMs()
}

// updateCompleteTime sets completeAt. It uses the wall clock only for a restore point in which this process took no
// part, because it may have read the records of that point at any later time.
func (h *Host) updateCompleteTime() {
	complete := h.Committed.Backup().Complete
	if h.completeAt = h.pointTakenAt; complete.Number != h.pointTakenNumber {
		h.completeAt = h.NowMs() - max(int64(h.Now.Wall-complete.Time), 0)
	}
}

// Changed is called when a timer has fired, or the metadata image has changed.
func (h *Host) Changed() { h.changed = true }

// MetadataChanged is called when a batch or a snapshot has replaced the metadata image old.
func (h *Host) MetadataChanged(old *image.Image) {
	h.changed = true
	before, after := old.Backup(), h.Committed.Backup()
	if after.Complete != before.Complete {
		h.updateCompleteTime()
	}
	if after.Newest != before.Newest {
		h.blockedReason = ""
		h.remote.Resolve(contract.TierPack)
		h.remote.Resolve(contract.TierWritePoint)
	}
	if after.Fork != before.Fork && after.Fork != 0 && h.started {
		h.remote.NoteFork(after.Newest.Number, after.Fork)
	}
}

// BatchCommitted is called for each committed batch that changes the state of the store.
func (h *Host) BatchCommitted(old *image.Image) {
	h.MetadataChanged(old)
	before, after := old.Backup(), h.Committed.Backup()
	if after.Phase >= tier.Packing && (before.Phase < tier.Packing || before.Number != after.Number) {
		if h.pointImage, h.pointImageNumber = h.Committed, after.Number; h.point.number == after.Number {
			h.pointTakenNumber, h.pointTakenAt = after.Number, h.NowMs()
		}
	} else if after.Phase < tier.Packing {
		h.pointImage = nil
	}
}

// Work performs the next step of the restore point in the committed metadata image. It takes constant time while no
// restore point is in progress.
func (h *Host) Work() {
	if !h.started || h.Stop != env.Serving || !h.changed && len(h.point.partitionsToCut) == 0 {
		return
	}
	if len(h.replica.LocalChanges) > 0 && !h.point.paused {
		return // the replicas do not have their roles yet
	}
	h.followPoint(h.Committed.Backup())
	if h.changed {
		h.changed = len(h.replica.LocalChanges) > 0
		h.coordinate(h.Committed.Backup())
	}
	h.remote.Flush()
}

// OnDone handles the result of a job.
func (h *Host) OnDone(job contract.JobID, done *contract.TierDone) {
	h.changed = true
	switch job {
	case h.point.job:
		h.onPacked(done)
	case h.coordinator.job:
		h.onCoordinatorJob(done)
	case h.coordinator.check.job:
		h.onExpiryChecked(done)
	}
}

// delayWarningIntervalMs is the least time between two warnings about delayed points.
const delayWarningIntervalMs = 10 * 60 * 1000

// noteDelay records why a restore point cannot be taken, and logs the reason once the backup has fallen behind.
func (h *Host) noteDelay(why string) {
	h.blockedReason = why
	if age := h.AgeMs(); age >= 3*h.Config.Tier.BackupIntervalMs &&
		(h.blockedLoggedAt == 0 || h.NowMs()-h.blockedLoggedAt >= delayWarningIntervalMs) {
		h.blockedLoggedAt = h.NowMs()
		h.Note(contract.NoteBackupDelayed, env.Text("reason", why), env.Number("ageSeconds", age/1000))
	}
}

// AgeMs returns the age of the latest complete point or, if there is none, the time since the broker became ready.
func (h *Host) AgeMs() int64 {
	switch complete := h.Committed.Backup().Complete; {
	case complete.Number > 0 && h.started:
		return h.NowMs() - h.completeAt
	case complete.Number > 0:
		return max(int64(h.Now.Wall-complete.Time), 0)
	case h.started:
		return h.NowMs() - h.readyAt
	}
	return 0
}

// Restorable reports whether a restore point exists and no known problem would prevent restoring the newest one.
func (h *Host) Restorable() bool {
	_, unusable := h.remote.Blocked()
	b := h.Committed.Backup()
	return b.Newest.Number != 0 && !b.NewestIsDamaged() && !unusable
}

// Manage handles the CreatePoint action and adds the backup status to the response.
func (h *Host) Manage(req *tiermsg.ManageTierRequest, resp *tiermsg.ManageTierResponse) {
	c, b := &h.Config.Tier, h.Committed.Backup()
	resp.BackupEnabled, resp.BackupIntervalMs, resp.BackupAgeMs = c.Backup, c.BackupIntervalMs, h.AgeMs()
	resp.BackupBlocked, resp.Backup = h.blockedReason, *b
	switch {
	case req.Action.Verifies():
		h.acceptRecordLoss(req)
	case req.Action != tiermsg.CreatePoint:
	case !c.Backup:
		resp.ErrorCode = errcode.InvalidConfig
		resp.Message = "backup is disabled: set backup.enable=true on every broker"
	case resp.Coordinator != h.Self:
		resp.ErrorCode = errcode.NotCoordinator
	default:
		h.coordinator.minRequestedPoint, h.coordinator.failures, h.changed = b.Number+1, 0, true
	}
}
