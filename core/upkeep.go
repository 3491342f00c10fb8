package core

import (
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/roles/follower"
)

// onUpkeep dispatches the results of background work on logs.
func (c *Core) onUpkeep(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvCompacted:
		rep := c.replica.Compacting(ev.Job)
		c.replica.OnCompacted(ev.Job, ev.Compacted)
		if rep != nil && ev.Compacted.Lost != nil {
			c.follower.Damaged(rep, *ev.Compacted.Lost)
		}
	case contract.EvSwapped:
		if ev.Swapped.Last == record.NoOffset { // no segment was replaced
			c.replica.OnCleanedDropped(ev.Stream)
			return
		}
		c.replica.OnSwapped(ev.Stream, ev.Swapped)
		c.follower.OnSwapped(ev.Stream, ev.Swapped)
	case contract.EvMoved:
		c.follower.OnMoved(ev.Moved)
	case contract.EvScrubbed:
		damaged, verified := c.replica.OnScrubJobDone(ev.Stream, ev.Scrubbed)
		if damaged != nil {
			c.follower.Damaged(damaged, ev.Scrubbed.Lost)
		}
		if verified != nil {
			c.leader.MaybeAlterISR(verified)
		}
	case contract.EvMended:
		c.follower.OnRepairStepDone(ev.Mended)
	case contract.EvDisplaced:
		c.follower.OnDisplaced(ev.Stream, ev.Displaced.Bases)
	}
}

// Upkeep holds the counters of scrubs, repairs and moves between log directories since startup.
type Upkeep struct {
	replica.Findings
	follower.Repairs
	Moving int // the unfinished moves between directories

	Truncations evidence.Truncations
	// DeletionsPaused is set while this broker applies neither retention nor compaction.
	DeletionsPaused bool

	Producers replica.ProducerStats
	// GroupBytes is the estimated memory of groups and committed offsets, and GroupShare is their share.
	GroupBytes, GroupShare int64
}

// Upkeep returns the current counters. It must be called between Steps.
func (c *Core) Upkeep() Upkeep {
	return Upkeep{c.replica.Findings, c.follower.Repairs, len(c.replica.Moves.All()), c.follower.Truncations(),
		c.Trouble().Paused, c.replica.ProducerStats(), c.shards.GroupBudget().Used(), c.shards.GroupBudget().Share}
}
