// Package backup takes restore points: each broker cuts and packs the partitions that it leads, and the store
// coordinator starts, writes and expires the points. See design record 72.
package backup

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/remote"
	"odradek/core/replica"
	"odradek/core/shards"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// Host is this broker's part in restore points.
type Host struct {
	*env.Env
	replica *replica.Logs
	remote  *remote.Host
	shards  *shards.Host

	point       point
	chains      map[stream.ID]chain
	review      uint64 // tier.Store.Review when the chains began
	coordinator coordinator

	started   bool
	changed   bool  // the image has changed, or a timer has fired
	readyAt   int64 // in milliseconds, like all times here
	blocked   string
	blockedAt int64 // when that was last logged

	// completeAt is when the latest complete point was taken, by this process's monotonic clock. cutAt is that time for
	// the point closedPoint.
	completeAt, cutAt int64

	// closed is the image at the time of the point closedPoint.
	closed      *image.Image
	closedPoint int64

	LongestPauseMs int64 // of the transaction coordinators, since the start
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

// New returns a Host on the components below it.
func New(env *env.Env, replica *replica.Logs, remote *remote.Host, shards *shards.Host) *Host {
	return &Host{Env: env, replica: replica, remote: remote, shards: shards}
}

// Start is called when the broker is ready.
func (h *Host) Start() {
	h.started, h.changed, h.readyAt = h.remote.Enabled(), true, h.NowMs()
	h.dateComplete()
}

// dateComplete uses the wall clock only for a point that this process has not seen in progress.
func (h *Host) dateComplete() {
	complete := h.Committed.Backup().Complete
	if h.completeAt = h.cutAt; complete.Number != h.closedPoint || !h.started {
		h.completeAt = h.NowMs() - max(int64(h.Now.Wall-complete.Time), 0)
	}
}

// Changed is called when a timer has fired, or the image has changed.
func (h *Host) Changed() { h.changed = true }

// BatchCommitted is called for each committed batch that changes the state of the store.
func (h *Host) BatchCommitted(old *image.Image) {
	h.changed = true
	was, is := old.Backup(), h.Committed.Backup()
	if is.Complete != was.Complete {
		h.dateComplete()
	}
	if is.Newest != was.Newest {
		h.remote.Resolve(contract.TierPack)
		h.remote.Resolve(contract.TierWritePoint)
	}
	if is.Fork != was.Fork && is.Fork != 0 && h.started {
		h.remote.NoteFork(is.Newest.Number, is.Fork)
	}
	if is.Phase >= tier.Packing && (was.Phase < tier.Packing || was.Number != is.Number) {
		h.closed, h.closedPoint, h.cutAt = h.Committed, is.Number, h.NowMs()
	} else if is.Phase < tier.Packing {
		h.closed = nil
	}
}

// Work does what the image asks for. It takes constant time while no point is in progress.
func (h *Host) Work() {
	if !h.started || h.Stop != env.Serving || !h.changed && len(h.point.uncut) == 0 {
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

// OnDone takes the result of a job.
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

// blockedLogMs is the least time between two warnings about delayed points.
const blockedLogMs = 10 * 60 * 1000

// block records why a point is not taken, and logs it once the backup has fallen behind.
func (h *Host) block(why string) {
	h.blocked = why
	if age := h.AgeMs(); age >= 3*h.Config.Tier.BackupIntervalMs &&
		(h.blockedAt == 0 || h.NowMs()-h.blockedAt >= blockedLogMs) {
		h.blockedAt = h.NowMs()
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

// Restorable reports whether there is a restore point, and nothing is known that would make the newest one fail.
func (h *Host) Restorable() bool {
	_, unusable := h.remote.Blocked()
	b := h.Committed.Backup()
	return b.Newest.Number != 0 && !b.NewestIsDamaged() && !unusable
}

// Manage does the action CreatePoint, and fills in the status of the backup.
func (h *Host) Manage(req *tiermsg.ManageTierRequest, resp *tiermsg.ManageTierResponse) {
	c, b := &h.Config.Tier, h.Committed.Backup()
	resp.BackupEnabled, resp.BackupIntervalMs, resp.BackupAgeMs = c.Backup, c.BackupIntervalMs, h.AgeMs()
	resp.BackupBlocked, resp.Backup = h.blocked, *b
	switch {
	case req.Action == tiermsg.Verify && req.DeleteUnknown:
		h.giveUpRecords(req)
	case req.Action != tiermsg.CreatePoint:
	case !c.Backup:
		resp.ErrorCode = errcode.InvalidConfig
		resp.Message = "backup is disabled: set backup.enable=true on every broker"
	case resp.Coordinator != h.Self:
		resp.ErrorCode = errcode.NotCoordinator
	default:
		h.coordinator.wanted, h.coordinator.failures, h.changed = b.Number+1, 0, true
	}
}
