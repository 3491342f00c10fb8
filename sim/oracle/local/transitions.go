package local

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// checkTransition verifies that a new metadata image is well-formed, and that none of its counters has decreased. Kafka
// nodes assume both.
func (c *Checker) checkTransition(before, after *image.Image) {
	if after.NextProducerID() < before.NextProducerID() {
		c.fail("records", "the next producer ID went back from %d to %d", before.NextProducerID(),
			after.NextProducerID())
	}
	for is := range after.Brokers() {
		was, ok := before.Broker(is.ID)
		if ok && was != is {
			c.checkBrokerChange(was, is)
		}
	}
	if !after.SameTier(before) {
		c.checkPointers(before, after)
	}
	for was := range before.Topics() {
		is, ok := after.TopicByID(was.ID)
		switch named, _ := after.Topic(was.Name); {
		case is == was && named == was:
		case ok && (named != is || len(is.Partitions) < len(was.Partitions)):
			c.fail("records", "topic %s has lost partitions, or its name and its ID find different topics", was.Name)
		case !ok && named == nil && len(after.Config(image.ResourceTopic, was.Name)) > 0:
			c.fail("records", "the deleted topic %s still has configs", was.Name)
		case ok:
			for i, p := range was.Partitions {
				if why := invalidChange(p, is.Partitions[i]); why != "" {
					c.fail("records", "%s-%d changed from %+v to %+v: %s", was.Name, i, *p, *is.Partitions[i], why)
				}
			}
		}
	}
}

// checkPointers verifies that each partition's pointer to its data in the object store is well-formed.
func (c *Checker) checkPointers(before, after *image.Image) {
	for t := range after.Topics() {
		for i := range int32(len(t.Partitions)) {
			was, is := before.TierPointer(t.ID, i), after.TierPointer(t.ID, i)
			if is.Tiered && (is.LogStart > is.End || is.End == 0 && is.LastEpoch != record.NoEpoch) {
				c.fail("records", "the tier pointer of %s-%d changed from %+v to %+v: it cannot start after "+
					"its end, and has no last epoch at offset 0", t.Name, i, was, is)
			}
		}
	}
}

func (c *Checker) checkBrokerChange(was, is *image.Broker) {
	why := ""
	switch {
	case is.Epoch < was.Epoch || is.Epoch == was.Epoch && is.Incarnation != was.Incarnation:
		why = "a new registration needs a higher broker epoch"
	// A broker amends its registration once metadata.version supports log directories, as in Kafka.
	case is.Epoch == was.Epoch && len(was.LogDirs) > 0 && !subset(is.LogDirs, was.LogDirs):
		why = "only a new registration can add a log directory"
	case is.Epoch == was.Epoch && !slices.Equal(is.Endpoints, was.Endpoints):
		why = "only a new registration can change the endpoints"
	case !distinct(is.LogDirs):
		why = "a log directory is listed twice"
	default:
		return
	}
	c.fail("records", "broker %d changed from %+v to %+v: %s", is.ID, *was, *is, why)
}

// invalidChange returns the rule that a change of a partition violates, or "".
func invalidChange(was, is *image.Partition) string {
	leaderEpochs, partitionEpochs := int32(is.LeaderEpoch-was.LeaderEpoch), is.PartitionEpoch-was.PartitionEpoch
	switch {
	case was == is:
	case leaderEpochs < 0 || leaderEpochs > partitionEpochs:
		return "no epoch may decrease, and each leader epoch needs a partition epoch"
	case leaderEpochs == 0 && (is.Leader != was.Leader || !subset(was.Replicas, is.Replicas)):
		return "a new leader, or the removal of a replica, needs a new leader epoch"
	case partitionEpochs == 0 && !(slices.Equal(was.Isr, is.Isr) && slices.Equal(was.Replicas, is.Replicas) &&
		slices.Equal(was.Directories, is.Directories)):
		return "each change needs a new partition epoch"
	case !distinct(is.Replicas) || !distinct(slices.Concat(is.Isr, is.Elr)) ||
		!distinct(is.Adding) || !distinct(is.Removing) || !distinct(is.LastKnownElr) || !distinct(is.Unflushed):
		return "a replica is listed twice, or in two lists that exclude each other"
	case is.Leader != record.NoNode && !slices.Contains(is.Isr, is.Leader):
		return "the leader must be in the ISR"
	case len(is.Directories) != 0 && len(is.Directories) != len(is.Replicas):
		return "each replica needs one directory"
	}
	return ""
}

func subset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(x T) bool { return !slices.Contains(whole, x) })
}

func distinct[T comparable](list []T) bool {
	for i, x := range list {
		if slices.Contains(list[:i], x) {
			return false
		}
	}
	return true
}
