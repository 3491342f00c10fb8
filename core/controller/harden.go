package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// harden adds to changes of configs what follows where a topic becomes durable: a new leader epoch for each of its partitions that has several replicas, in the same batch. What
// followers claimed before was written only; what they claim in the new epoch is durable, because each one takes up the config with the epoch and syncs when it begins. Until the leader
// has heard that of all, it is written down who may lead and may not have flushed what it has: any controller must know that when one of them comes back from a power loss.
// The same applies to the transaction markers of a topic without fsync that becomes compacted or tiered.
func (s *State) harden(img *image.Image, records []image.Record) []image.Record {
	node, policy, topics := false, false, map[string]bool{}
	for _, r := range records {
		c, ok := r.(*image.ConfigRecord)
		switch {
		case r.Type() == image.TypeRegisterBroker || r.Type() == image.TypeUnregisterBroker:
			policy = true // see hardenForVotes
		case ok && c.ResourceType == image.ResourceBroker && c.Name == "log.flush.interval.messages":
			node = true // some broker's default: whose, and what it was, does not matter
		case ok && c.ResourceType == image.ResourceBroker && c.Name == "log.cleanup.policy":
			policy = true
		case ok && c.ResourceType == image.ResourceTopic && slices.Contains(syncLevelKeys, c.Name):
			topics[c.ResourceName] = true
		}
	}
	if !node && !policy && len(topics) == 0 {
		return records
	}
	after := s.newElection(img, records...).img
	levels := s.syncLevels(img, after)
	for t := range after.Topics() {
		hardens := (topics[t.Name] || policy) && levels.increased(t.Name)
		if !hardens && !(node && !own(after, t.Name, "flush.messages")) {
			continue
		}
		for i, p := range t.Partitions {
			if len(p.Replicas) > 1 {
				c := image.NewPartitionChange()
				c.TopicID, c.PartitionID, c.Unflushed = t.ID, int32(i), slices.Concat(p.Isr, p.Elr)
				if p.Leader != record.NoNode {
					c.Leader = p.Leader // the same: the epoch rises
				}
				records = append(records, c)
			}
		}
	}
	return records
}

// hardenForVotes returns the records that harden adds if the registration or removal of a broker, which follows the
// earlier records, ends the last vote against compacting topics by default.
func (s *State) hardenForVotes(img *image.Image, earlier []image.Record, vote image.Record) []image.Record {
	if config.BrokersAgreeToCompact(img) || !config.BrokersAgreeToCompact(s.newElection(img, vote).img) {
		return nil
	}
	return s.harden(img, append(slices.Clip(earlier), vote))[len(earlier)+1:]
}

func own(img *image.Image, topic, key string) bool {
	for _, e := range img.Config(image.ResourceTopic, topic) {
		if e.Name == key {
			return true
		}
	}
	return false
}
