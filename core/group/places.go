package group

import (
	"bytes"
	"cmp"
	"slices"

	"odradek/core/group/records"
	"odradek/core/record"
)

// place identifies a topic partition by topic ID and partition number. A set of partitions is a sorted slice of places
// without duplicates.
type place struct {
	topic     record.UUID
	partition int32
}

func comparePlaces(a, b place) int {
	if c := bytes.Compare(a.topic[:], b.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(a.partition, b.partition)
}

func sortedPlaces(list []place) []place {
	if !slices.IsSortedFunc(list, comparePlaces) {
		slices.SortFunc(list, comparePlaces)
	}
	return slices.Compact(list)
}

func hasPlace(set []place, p place) bool {
	_, found := slices.BinarySearchFunc(set, p, comparePlaces)
	return found
}

// splitPlaces splits a set into the partitions that are in other and those that are not.
func splitPlaces(set, other []place) (in, out []place) {
	for _, p := range set {
		for len(other) > 0 && comparePlaces(other[0], p) < 0 {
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

func joinPlaces(a, b []place) []place {
	if len(b) == 0 {
		return a
	}
	return sortedPlaces(append(slices.Clone(a), b...))
}

// storedPlaces converts stored partitions to a set.
func storedPlaces(topics []records.TopicPartitions) (list []place) {
	for _, t := range topics {
		for _, partition := range t.Partitions {
			list = append(list, place{t.TopicID, partition})
		}
	}
	return sortedPlaces(list)
}

// storedTopics groups a set by topic for storing. epochs is nil or has one entry for each place.
func storedTopics(list []place, epochs []int32) (topics []records.TopicPartitions) {
	for _, t := range byTopic(list) {
		stored := records.TopicPartitions{TopicID: t.id, Partitions: t.partitions}
		if n := len(t.partitions); epochs != nil {
			stored.Epochs, epochs = epochs[:n], epochs[n:]
		}
		topics = append(topics, stored)
	}
	return topics
}
