package core

import (
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
)

// onChangeVoters handles AddRaftVoter and RemoveRaftVoter. A broker that does not lead the quorum forwards them to the
// leader.
func (c *Core) onChangeVoters(r *contract.Request) {
	if !c.metadata.Quorum.Active() && c.lifecycle.MayForward(r) {
		c.lifecycle.Forward(r, nil)
		return
	}
	c.metadata.OnPeerRequest(r)
}

// onLeave hands this node's duties to other nodes. It first leaves the voters, if configured to, and then starts a
// controlled shutdown.
func (c *Core) onLeave() {
	c.leaveWaits = c.follower.Rewrites() // only their open files still have those segments
	if !c.leaveWaits && !c.metadata.Leave() {
		c.lifecycle.OnLeave()
	}
}

// MetadataEpochs returns the epochs of the committed metadata log. The next step may change them.
func (c *Core) MetadataEpochs() []image.EpochSpan { return c.metadata.Epochs() }

// VoterIDs returns this node's current voter set. It must be called between Steps, and the caller must not modify the
// result.
func (c *Core) VoterIDs() []record.NodeID {
	if c.metadata.Quorum == nil {
		return nil
	}
	return c.metadata.Quorum.VoterIDs()
}
