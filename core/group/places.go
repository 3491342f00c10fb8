package group

import (
	"bytes"
	"cmp"
	"slices"

	"odradek/core/group/records"
	"odradek/core/record"
)

// partitionID identifies a topic partition by topic ID and partition number. A set of partitions is a sorted slice of
// partitionID values without duplicates.
type partitionID struct {
	topic     record.UUID
	partition int32
}

func comparePartitions(a, b partitionID) int {
	if c := bytes.Compare(a.topic[:], b.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(a.partition, b.partition)
}

func sortedPartitions(list []partitionID) []partitionID {
	if !slices.IsSortedFunc(list, comparePartitions) {
		slices.SortFunc(list, comparePartitions)
	}
	return slices.Compact(list)
}

func containsPartition(set []partitionID, p partitionID) bool {
	_, found := slices.BinarySearchFunc(set, p, comparePartitions)
	return found
}

// splitPartitions splits a set into the partitions that are in other and those that are not.
func splitPartitions(set, other []partitionID) (in, out []partitionID) {
	for _, p := range set {
		for len(other) > 0 && comparePartitions(other[0], p) < 0 {
			other = other[1:]
		}
		if len(other) > 0 && other[0] == p {
			in = append(in, p)
		} else {
			out = append(out, p)
		}
	}
	return in, out
}

func unionPartitions(a, b []partitionID) []partitionID {
	if len(b) == 0 {
		return a
	}
	return sortedPartitions(append(slices.Clone(a), b...))
}

// partitionsFromStored converts stored partitions to a set.
func partitionsFromStored(topics []records.TopicPartitions) (list []partitionID) {
	for _, t := range topics {
		for _, partition := range t.Partitions {
			list = append(list, partitionID{t.TopicID, partition})
		}
	}
	return sortedPartitions(list)
}

// storedTopics groups a set by topic for storing. epochs is nil or has one entry for each partition.
func storedTopics(list []partitionID, epochs []int32) (topics []records.TopicPartitions) {
	for _, t := range byTopic(list) {
		stored := records.TopicPartitions{TopicID: t.id, Partitions: t.partitions}
		if n := len(t.partitions); epochs != nil {
			stored.Epochs, epochs = epochs[:n], epochs[n:]
		}
		topics = append(topics, stored)
	}
	return topics
}
