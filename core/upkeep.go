package core

import (
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/follower"
	"odradek/core/replica"
)

// onUpkeep takes what came of work beside the use of a log.
func (c *Core) onUpkeep(ev *contract.Event) {
	switch ev.Kind {
	case contract.EvCompacted:
		c.replica.OnCompacted(ev.Job, ev.Compacted)
	case contract.EvSwapped:
		c.replica.OnSwapped(ev.Stream, ev.Swapped)
		c.follower.OnSwapped(ev.Stream, ev.Swapped)
	case contract.EvMoved:
		c.follower.OnMoved(ev.Moved)
	case contract.EvScrubbed:
		if rep := c.replica.OnScrubbed(ev.Stream, ev.Scrubbed); rep != nil {
			c.follower.Damaged(rep, ev.Scrubbed.Lost)
		}
	case contract.EvMended:
		c.follower.OnMended(ev.Mended)
	}
}

// Upkeep is what was scrubbed, mended and moved between directories since the start.
type Upkeep struct {
	replica.Findings
	follower.Repairs
	Moving int // moves between directories that have not ended

	Truncations evidence.Truncations
}

// Upkeep returns that. It is called between Steps.
func (c *Core) Upkeep() Upkeep {
	return Upkeep{c.replica.Findings, c.follower.Repairs, len(c.replica.Moves.All()), c.follower.Truncations()}
}
