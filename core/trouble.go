package core

import (
	"slices"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/replica"
	"odradek/core/roles/shards"
)

// Trouble lists the conditions that degrade a running node. The zero value means that the node is healthy.
type Trouble struct {
	Uncontrolled bool // there is no active controller, so metadata cannot change
	Fenced       bool // the broker is fenced and leads no partitions
	Waits        bool // metadata replication is stalled, which is a problem if it lasts
	Full         bool // a log directory is full and rejects records

	Diverged bool // the active controller lacks metadata that this node has committed
	NoVote   bool // this controller is expected to be a voter, but cannot vote yet
	Keeps    bool // a replica has rejected a truncation of committed records
	Paused   bool // this broker applies neither retention nor compaction

	DelaysProducers bool // the memory for producer state is used up
	MayHaveLosses   bool // see LostRanges

	GroupsFull    bool   // the share of memory for groups and offsets is used up
	RejectsGroups string // describes a client whose new groups are rejected, if there is one

	FailedTopics [len(config.Coordinators)]shards.MissingTopic // see shards.Host.FailedTopics
}

// Trouble returns the current problems of this node. It must be called between Steps.
func (c *Core) Trouble() Trouble {
	t := Trouble{Uncontrolled: c.metadata.Quorum != nil && !c.metadata.Quorum.Led()}
	t.Waits = c.metadata.Quorum != nil && c.metadata.Quorum.Waits()
	t.Diverged, t.Keeps = c.metadata.Diverged(), c.follower.KeepsCommitted()
	t.NoVote = c.metadata.OwesVote()
	if c.Config.Broker && c.Stage == env.StageReady {
		b, ok := c.Committed.Broker(c.Self)
		t.Fenced, t.Paused = !ok || b.Fenced, c.DeletionsPaused()
		t.DelaysProducers, t.MayHaveLosses = c.replica.DelaysProducers(), c.replica.MayHaveLosses()
		t.GroupsFull, t.RejectsGroups = c.shards.GroupBudget().Full(), c.shards.GroupBudget().Rejects(c.NowMs())
		t.FailedTopics = c.shards.FailedTopics()
	}
	for i := range c.logdir.Dirs {
		t.Full = t.Full || c.logdir.Dirs[i].Full && !c.logdir.Dirs[i].Failed
	}
	return t
}

// MissingTopics lists the internal topics that a broker with this configuration and metadata cannot create.
func (t *Trouble) MissingTopics(n *config.Node, img *image.Image) []shards.MissingTopic {
	list := shards.OversizedTopics(n, img)
	for _, failed := range t.FailedTopics {
		isListed := slices.ContainsFunc(list, func(m shards.MissingTopic) bool { return m.Topic == failed.Topic })
		if failed.Topic != "" && !isListed {
			list = append(list, failed)
		}
	}
	return list
}

// LostRanges returns the replicas that have lost offsets. It must be called between Steps.
func (c *Core) LostRanges() []replica.LostRange { return c.replica.LostRanges() }
