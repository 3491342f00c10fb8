package core

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// maybeReady has a node that is only a controller serve when its quorum knows a leader.
func (c *Core) maybeReady() {
	if leader := c.metadata.Quorum.LeaderID(); !c.Config.Broker && c.Stage == env.StageRegistering &&
		c.Stop == env.Serving && leader != record.NoNode && (leader != c.Self || c.Active) && c.controllerMayServe() {
		c.ready()
	}
}

// advanceStage carries the start of this incarnation on, as far as the committed image says.
func (c *Core) advanceStage() {
	m := c.metadata
	if c.Stage == env.StageBooting || c.Stop != env.Serving {
		return
	}
	c.maybeControl()
	if !c.Config.Broker {
		if c.controllerMayServe() && c.Stage != env.StageReady && m.Quorum.LeaderID() != record.NoNode {
			c.ready()
		}
		return
	}
	b, known := c.Committed.Broker(c.Self)
	mine := known && b.Incarnation == c.Incarnation
	switch {
	case c.Stage > env.StageRegistering && known && !mine:
		c.Halt(fmt.Sprintf("another process registered as broker %d", c.Self))
	case c.Stage > env.StageRegistering && !known:
		if c.lifecycle.Epoch != 0 { // unregistered while it lives: it registers again
			c.lifecycle.RegisteredAs(0)
			c.lifecycle.Communicate()
		}
	case c.Stage == env.StageRegistering && mine && !c.checkACLs(c.Committed):
	case c.Stage == env.StageRegistering && mine:
		c.Stage = env.StageRegistered
		c.lifecycle.RegisteredAs(b.Epoch)
		if evidence.Level(b.Features) == evidence.Unverified && !c.logdir.AnyUnverified() {
			c.logdir.MarkAllUnverified() // the controller knew this broker with other disks
		}
		c.replica.QueueAll(c.Committed)
		c.maybeUnfence()
	case c.Stage > env.StageRegistering && c.lifecycle.Epoch != b.Epoch:
		c.lifecycle.RegisteredAs(b.Epoch)
		c.lifecycle.Communicate()
		c.follower.SendReports() // none could be sent without a registration
	case c.Stage == env.StageRegistered:
		c.maybeUnfence()
	case c.Stage == env.StageUnfencing && !b.Fenced && len(c.replica.LocalChanges) == 0:
		c.ready()
	}
}

// checkACLs halts a starting node that would not enforce the cluster's ACLs, and otherwise returns true. img must be
// current, because older metadata can have ACLs that were deleted since. A node that has passed is not checked again.
func (c *Core) checkACLs(img *image.Image) bool {
	if c.mayStart || c.Halted {
		return !c.Halted
	}
	if why := access.WhyNotStart(c.Config, img); why != "" {
		c.Halt(why)
		return false
	}
	c.mayStart = true
	return true
}

// controllerMayServe is checkACLs for a node that is only a controller. Its metadata is current once it has the node's
// registration. Until then, the node may serve unless the ACLs that it knows would forbid that.
func (c *Core) controllerMayServe() bool {
	own, level := c.Committed.Controller(c.Self), c.Committed.Feature(image.MetadataVersion)
	cannotRegister := level > 0 && level < image.MetadataVersionControllers
	if own != nil && own.IncarnationID == c.Incarnation || cannotRegister {
		return c.checkACLs(c.Committed)
	}
	return c.mayStart || access.WhyNotStart(c.Config, c.Committed) == ""
}

// ready says that the node serves.
func (c *Core) ready() {
	m := c.metadata
	c.Stage = env.StageReady
	if c.Config.Broker {
		c.replica.StartRetention()
		c.replica.StartExpiry()
		c.replica.StartCleaning()
		c.replica.StartScrub()
		c.lifecycle.UpdateStatus()
		c.remote.Start()
		c.backup.Start()
		c.tellTakenOver()
		c.assignment.NoteUnverified()
		c.joining.ComparePartitions()
	}
	c.replica.StartCheckpoints()
	c.logdir.ScheduleClockSave()
	c.metadata.LogVoters()
	c.metadata.ArmSnapshot()
	c.metadata.DeleteOld()
	c.metadata.MaybeSnapshot(false)
	c.Note(contract.NoteReady, env.Text("epoch", fmt.Sprint(m.Quorum.Epoch())),
		env.Text("topics", fmt.Sprint(c.Committed.TopicCount())))
}

// maybeUnfence asks to be unfenced once every recovered log is assigned, the checkpoint files are
// written anew, and the controller knows where each partition lies.
func (c *Core) maybeUnfence() {
	if c.Stage != env.StageRegistered || c.replica.Unopened > 0 || len(c.replica.LocalChanges) > 0 ||
		c.Stop != env.Serving {
		return
	}
	if !c.assignment.RecoveryApplied {
		if c.LostMetadata = c.LostMetadata || c.metadata.OlderThanDirectories(); c.DeletionsPaused() {
			c.assignment.KeepStrays()
		}
		c.assignment.FinishRecovery()
	}
	if !c.logdir.Files.AllStored() || !c.follower.AllReported() {
		return
	}
	c.Stage = env.StageUnfencing
	c.updateReports()
	c.lifecycle.Communicate()
}
