package core

import (
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/stream"
)

const (
	// yieldAfterMs is how long a demoted controller waits for a commit before it resigns.
	yieldAfterMs = 500
	// handoverRetryMs is the interval of preferred elections that wait for a leader, or for a replica to catch up.
	handoverRetryMs = 250
	// returnMs is how long a broker may take to rejoin its ISRs after its demotion was undone.
	returnMs = 30_000
)

// commitWait is the oldest part of the metadata log whose commit the active controller is timing.
type commitWait struct {
	end     record.Offset
	sinceMs int64
}

// Demotion returns what this node knows about its waits and about demotions, or nil. The result is a new pointer
// after each change. It must be called between Steps.
func (c *Core) Demotion() *demotion.Status { return c.lifecycle.Status() }

// Verdict returns the verdict of this node as the active controller. It is empty on other nodes.
func (c *Core) Verdict() demotion.Verdict { return c.ctl.sessions.Verdict() }

// HandsOver reports whether this node, as the active controller, has asked a leader to prepare a handover.
func (c *Core) HandsOver() bool { return c.ctl.sessions.HandsOver() }

// DropsLagging reports whether this broker gives up the followers that delay its handover.
func (c *Core) DropsLagging() bool { return c.lifecycle.DropsLagging() }

// Postponed counts the requests that this node has sent back, because they had to wait for a broker.
func (c *Core) Postponed() int { return c.postponed }

// Demoted returns the demotions that this node enforces as the active controller, or nil.
func (c *Core) Demoted() *demotion.Demotion {
	if !c.Active {
		return nil
	}
	return c.ctl.sessions.Verdict().Demoted
}

// measureDue measures this broker's waits. The active controller also compares those of all brokers.
func (c *Core) measureDue() {
	c.leader.ReleaseAcks()
	c.leader.DropLagging()
	if c.HoldsAcks {
		c.lifecycle.SetUnsecured(c.leader.Unsecured())
	}
	if c.Active {
		c.compareClocks()
		c.reviewWaits()
		c.yieldIfStalled()
	}
	c.lifecycle.Measure()
}

func (c *Core) reviewWaits() {
	change, records := c.controller().ReviewWaits(c.metadata.Working(), c.lifecycle.Report())
	for d := range change.Ended.All() {
		c.Note(contract.NoteDemotionEnded, env.Number("broker", d.Broker), env.Text("reason", d.Reason))
	}
	for d := range change.Began.All() {
		c.Note(contract.NoteDemoted, env.Number("broker", d.Broker), env.Text("reason", d.Reason))
	}
	c.appendChanges(records)
	c.lifecycle.SetVerdict(c.ctl.sessions.VerdictFor(c.Self))
	if change.Undone && c.Config.Replication.Rebalance {
		c.ctl.returnUntilMs = c.NowMs() + returnMs
		c.After(env.Key(env.TimerRebalance, 0), handoverRetryMs)
	}
}

// avoidOwnDemotedDirs applies a demotion to new replicas of this node, which get their directories only after the
// controller has chosen their leaders and ISRs. It returns the end of its records, or 0.
func (c *Core) avoidOwnDemotedDirs() record.Offset {
	if d := c.Demoted(); d.Of(c.Self) && !d.OfAll(c.Self) {
		if records := c.controller().AvoidUnfit(c.metadata.Working()); len(records) > 0 {
			return c.appendChanges(records)
		}
	}
	return 0
}

// yieldIfStalled resigns if this controller's own disk keeps it from committing. A node without a broker is never
// demoted, so it resigns once its disk counts as stalled.
func (c *Core) yieldIfStalled() {
	q, w := c.metadata.Quorum, &c.ctl.commit
	if q.HighWatermark() >= w.end {
		*w = commitWait{q.Ends.Log, c.NowMs()}
	}
	if c.NowMs()-w.sinceMs < yieldAfterMs || q.Ends.Durable >= w.end || !c.NodeConfig().DemotionEnabled {
		return
	}
	wait := demotion.Waits{OpenMs: int32(c.NowMs() - w.sinceMs)}
	own := c.lifecycle.Report()
	if len(own.Disks) > 0 && own.Disks[0].Metadata {
		wait.BusyMs = own.Disks[0].BusyMs
	}
	condition, _ := demotion.ThresholdsOf(c.Node).Classify(wait, own.LateMs)
	// A controller that is only slow stays, because its successor could not check the result of the demotion.
	v := c.Verdict()
	isDemoted := v.Demoted.OfAll(c.Self) && v.Demoted.Find(c.Self).Stalled
	// The other voters can commit records that are only written here, so an unwritten one is this node's own fault.
	if isDemoted || condition == demotion.Stalled && q.Written < w.end {
		c.metadata.QuorumStep((*quorum.Quorum).Yield)
		c.followQuorum()
	}
}

// completeWait ends the measurements of a log up to an offset, and counts that as progress of its disk.
func (c *Core) completeWait(id stream.ID, upTo record.Offset, event demotion.Completion) {
	c.logdir.CompleteWait(id, upTo, event)
	if rep, ok := c.replica.Replicas[id]; ok {
		c.logdir.NoteProgress(rep.Dir, event)
	}
}
