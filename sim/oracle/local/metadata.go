package local

import (
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// checkImage checks the rules that Kafka's nodes rely on, between one published metadata image and the next.
func (c *Checker) checkImage(before, after *image.Image) {
	_, agreed := after.ConfigValue(image.ResourceBroker, "", "min.insync.replicas")
	if after.Feature(image.EligibleLeaders) > 0 && !agreed {
		c.fail("metadata", "eligible leader replicas are enabled without a cluster-wide min.insync.replicas, "+
			"so brokers and controllers can disagree about it")
	}
	if before == nil {
		return
	}
	c.checkTransition(before, after)
	for t := range before.Topics() {
		if later, ok := after.TopicByID(t.ID); ok && later != t {
			for i := range min(len(t.Partitions), len(later.Partitions)) {
				c.checkPartition(t.Name, i, t.Partitions[i], later.Partitions[i])
			}
		}
	}
}

func (c *Checker) checkPartition(topic string, index int, was, is *image.Partition) {
	if is.RecoveryState != 0 && is.RecoveryState != 1 {
		c.fail("metadata", "%s-%d has the undefined leader recovery state %d", topic, index, is.RecoveryState)
	}
	for i := range min(len(was.Directories), len(is.Directories)) {
		lost := was.Replicas[i] == is.Replicas[i] && was.Directories[i] != image.DirLost &&
			is.Directories[i] == image.DirLost
		if lost && is.Leader != record.NoNode && is.LeaderEpoch == was.LeaderEpoch {
			c.fail("metadata", "replica %d of %s-%d is lost, but the leader epoch did not rise, so the leader "+
				"still counts what that replica has fetched", is.Replicas[i], topic, index)
		}
	}
}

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
