package core

import (
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
)

// onSpace processes a measurement of a directory's free space. Zero means that not even the
// metadata log can grow.
func (c *Core) onSpace(dir stream.DirID, free int64) {
	c.logdir.OnSpace(&c.logdir.Dirs[dir], free)
	c.replica.SpaceMeasured(dir)
	c.remote.Trim()
	if dir == contract.MetadataDir && free == 0 && c.Stop == env.Serving {
		c.metadata.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Yield(now, f) })
	}
}

// followFullDirs notifies the controller when a directory of this broker becomes full or recovers. It also notifies the
// partition leaders when the cluster's set of full directories changes.
func (c *Core) followFullDirs() {
	if c.logdir.TakeFullChanged() && c.lifecycle.Epoch != 0 {
		c.lifecycle.Communicate()
	}
	if c.Active { // the active controller's own broker sends no periodic heartbeats
		c.lifecycle.SetFullDirs(c.ctl.sessions.FullDirs())
	}
	if c.lifecycle.TakeFullDirsChanged() {
		c.leader.BrokersChanged()
	}
}
