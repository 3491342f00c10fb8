package core

import (
	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/remote"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
)

// tierCommitted notifies the components of the tiered storage and backup changes in a committed batch.
func (c *Core) tierCommitted(old *image.Image, t *metadata.TailBatch) {
	if !c.remote.Enabled() || c.Stop != env.Serving {
		return
	}
	for _, id := range t.Pointers {
		if !c.remote.PointerChanged(id) {
			c.replica.QueueChanges(id)
		}
	}
	if t.Tier || t.Brokers || t.Levels || len(t.Topics) > 0 {
		c.remote.MetadataChanged()
		c.backup.BatchCommitted(old)
	}
	if !t.Tier || !old.Borrows() {
		return
	}
	for topic := range c.Committed.Topics() {
		if old.Restoring(topic.ID) != nil && c.Committed.Restoring(topic.ID) == nil {
			c.assignment.ReviewTopic(old, topic.ID)
		}
	}
}

// onTierDone handles the result of a job on the object store.
func (c *Core) onTierDone(job contract.JobID, done *contract.TierDone) {
	if c.remote.OnDone(job, done) {
		c.backup.OnDone(job, done)
	}
}

// serveTier performs this Step's tiered storage and backup work, and passes the results to the components in higher
// layers.
func (c *Core) serveTier(budget int) {
	if !c.remote.Enabled() {
		return
	}
	c.remote.Work(budget)
	c.backup.Work()
	for r, ok := c.remote.TakeResults(); ok && c.Stop == env.Serving; r, ok = c.remote.TakeResults() {
		for _, x := range r.Restarts {
			c.follower.Restart(x)
		}
		for _, d := range r.Damaged {
			if rep := c.replica.Replicas[d.Stream]; rep != nil {
				c.follower.Damaged(rep, d.Lost)
			}
		}
		for _, id := range r.Started {
			c.leader.LogStartMoved(id)
		}
		for _, id := range r.Readable {
			c.leader.RemoteReadable(id)
			c.sharing.RemoteReadable(id)
		}
		for i := range r.Found {
			c.leader.OnTimeFound(&r.Found[i])
			c.sharing.OnTimeFound(&r.Found[i])
		}
	}
}

func (c *Core) onManageTier(r *contract.Request) {
	req := r.Body.(*tiermsg.ManageTierRequest)
	resp := req.ResponseKind().(*tiermsg.ManageTierResponse)
	switch {
	case !c.remote.Enabled():
		resp.ErrorCode, resp.Message = errcode.InvalidConfig, "this node has no object store: set tier.url"
	case c.Stage != env.StageReady:
		resp.ErrorCode, resp.Message = errcode.CoordinatorLoadInProgress, "the broker is starting"
	default:
		c.remote.Manage(req, resp)
		c.backup.Manage(req, resp)
	}
	c.Answer(r, resp)
}

// TierStats holds a broker's metrics for tiered storage and backup.
type TierStats struct {
	Topics     []remote.TopicStats
	CacheBytes int64
	Failing    bool     // an operation on the store is failing, or the broker may not write to it
	Failures   []string // the failing operations; see remote.Operations

	BackupEnabled  bool
	Restorable     bool
	BackupAgeMs    int64 // the age of the latest complete restore point, or else the time since readiness
	LongestPauseMs int64 // the longest pause of the transaction coordinators for a restore point
}

// TierStats returns the current metrics. It is called between Steps.
func (c *Core) TierStats() TierStats {
	if c.Config == nil || !c.remote.Enabled() {
		return TierStats{}
	}
	s := TierStats{Topics: c.remote.Topics(), CacheBytes: c.remote.CacheBytes(), BackupEnabled: c.Config.Tier.Backup,
		Restorable: c.backup.Restorable(), BackupAgeMs: c.backup.AgeMs(), LongestPauseMs: c.backup.LongestPauseMs}
	for _, f := range c.remote.Failures() {
		s.Failures = append(s.Failures, f.Operation)
	}
	blocked, _ := c.remote.Blocked()
	s.Failing = blocked || len(s.Failures) > 0
	return s
}

// Segments returns a replica's segments and its leader epoch. It is called between steps, and the caller must not
// modify or keep the slice.
func (c *Core) Segments(id stream.ID) ([]stream.Segment, record.Epoch) {
	if rep, ok := c.replica.Replicas[id]; ok {
		return rep.Segments(), rep.Assigned().LeaderEpoch
	}
	return nil, record.NoEpoch
}

// Epochs returns a replica's leader epochs. It is called between steps.
func (c *Core) Epochs(id stream.ID) []stream.EpochStart {
	if rep, ok := c.replica.Replicas[id]; ok {
		return rep.Epochs.Entries()
	}
	return nil
}
