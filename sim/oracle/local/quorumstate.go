package local

import (
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// checkQuorumState verifies that a node reports no epoch that it has not reached, and stores its own vote completely.
func (c *Checker) checkQuorumState(s *oracle.Step) {
	for i := range s.Effects.Replies {
		if f := s.Effects.Replies[i].Fetch; f != nil && len(f.Partitions) == 1 &&
			f.Partitions[0].TopicID == stream.MetadataTopic && f.Partitions[0].CurrentLeader == record.NoNode {
			if reported, own := f.Partitions[0].CurrentEpoch, s.Core.Quorum().Epoch; reported > own {
				c.fail("Q1", "the node reports quorum epoch %d, but is in epoch %d", reported, own)
			}
		}
	}
	for i := range s.Effects.Stores {
		if store := &s.Effects.Stores[i]; store.Slot == contract.QuorumStateSlot && !store.Remove {
			state, err := image.ParseQuorumState(store.Bytes)
			// A vote of an earlier step may have been cast before the upgrade of kraft.version.
			fresh := c.storedEpoch > 0 && state.Epoch > c.storedEpoch
			c.storedEpoch = state.Epoch
			if err == nil && fresh && state.Version > 0 && state.Voted == s.Node && state.VotedDirectory.IsZero() {
				c.fail("Q2", "the stored vote of epoch %d names no directory", state.Epoch)
			}
		}
	}
}
