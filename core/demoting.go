package core

import (
	"odradek/core/contract"
	"odradek/core/demotion"
	"odradek/core/env"
	"odradek/core/quorum"
	"odradek/core/record"
)

// yieldAfterMs is how long a demoted controller waits for a commit before it resigns.
const yieldAfterMs = 500

// commitWait is the oldest part of the metadata log whose commit the active controller is timing.
type commitWait struct {
	end     record.Offset
	sinceMs int64
}

// Demotion returns what this broker knows about its waits and about demotions, or nil. The result is a new pointer
// after each change. It must be called between Steps.
func (c *Core) Demotion() *demotion.Status { return c.lifecycle.Status() }

// Demoted returns the demotion that this node enforces as the active controller, or nil.
func (c *Core) Demoted() *demotion.Demotion {
	if !c.Active {
		return nil
	}
	return c.ctl.sessions.Verdict().Demoted
}

// measureDue measures this broker's waits. The active controller also compares those of all brokers.
func (c *Core) measureDue() {
	if c.Active {
		c.compareClocks()
		c.reviewWaits()
		c.yieldIfStalled()
	}
	c.lifecycle.Measure()
}

func (c *Core) reviewWaits() {
	change, records := c.controller().ReviewWaits(c.metadata.Working(), c.lifecycle.Report())
	if d := change.Ended; d != nil {
		c.Note(contract.NoteDemotionEnded, env.Number("broker", d.Broker), env.Text("reason", change.Why))
	}
	if d := change.Began; d != nil {
		c.Note(contract.NoteDemoted, env.Number("broker", d.Broker), env.Text("reason", d.Reason))
	}
	c.appendChanges(records)
	c.lifecycle.SetVerdict(c.ctl.sessions.Verdict())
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
	condition, _ := demotion.ThresholdsOf(c.Node).Classify(wait, c.lifecycle.Report().LateMs)
	// The other voters can commit records that are only written here, so an unwritten one is this node's own fault.
	if c.lifecycle.Demoted().OfAll(c.Self) || condition == demotion.Stalled && q.Written < w.end {
		c.metadata.QuorumStep((*quorum.Quorum).Yield)
		c.followQuorum()
	}
}
