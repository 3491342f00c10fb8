package core

import (
	"odradek/core/contract"
	"odradek/core/record"
)

// onChangeVoters takes AddRaftVoter and RemoveRaftVoter. The leader of the quorum decides them: a
// broker that is not sends them on.
func (c *Core) onChangeVoters(r *contract.Request) {
	if !c.metadata.Quorum.Active() && c.lifecycle.MayForward(r) {
		c.lifecycle.Forward(r, nil)
		return
	}
	c.metadata.OnPeerRequest(r)
}

// onLeave has others take over what this node does: first its vote, if it is to give that up, then
// its partitions.
func (c *Core) onLeave() {
	if !c.metadata.Leave() {
		c.lifecycle.OnLeave()
	}
}

// VoterIDs returns who votes, as far as this node knows; not to be changed. It is called between
// Steps.
func (c *Core) VoterIDs() []record.NodeID {
	if c.metadata.Quorum == nil {
		return nil
	}
	return c.metadata.Quorum.VoterIDs()
}
