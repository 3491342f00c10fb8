package core

import (
	"odradek/core/env"
)

// Trouble is what keeps a node that serves from doing all that it should. The zero value is none.
type Trouble struct {
	Uncontrolled bool // no controller leads: nothing can be created, elected or configured
	Fenced       bool // the controller counts this broker as gone: it leads nothing
	Waits        bool // the metadata stand still just now: trouble if that lasts
	Full         bool // a log directory is full: records are refused

	Diverged bool // the active controller lacks metadata that this node has committed
	NoVote   bool // the operator counts on this controller as a voter, and it cannot vote yet
	Keeps    bool // a replica refuses to truncate committed records
}

// Trouble looks at this node. It is called between Steps.
func (c *Core) Trouble() Trouble {
	t := Trouble{Uncontrolled: c.metadata.Quorum != nil && !c.metadata.Quorum.Led()}
	t.Waits = c.metadata.Quorum != nil && c.metadata.Quorum.Waits()
	t.Diverged, t.Keeps = c.metadata.Diverged(), c.follower.KeepsCommitted()
	t.NoVote = c.metadata.OwesVote()
	if c.Config.Broker && c.Stage == env.StageReady {
		b, ok := c.Committed.Broker(c.Self)
		t.Fenced = !ok || b.Fenced
	}
	for i := range c.logdir.Dirs {
		t.Full = t.Full || c.logdir.Dirs[i].Full && !c.logdir.Dirs[i].Failed
	}
	return t
}
