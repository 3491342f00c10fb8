package console

import (
	"slices"

	"odradek/clientlib"
)

// missingPartitions lists partitions that a page cannot show, and the brokers responsible.
type missingPartitions struct {
	Partitions []int32
	Brokers    []int32
	Led        bool // the partitions have leaders, but those do not respond
}

func (m *missingPartitions) add(partition int32, brokers ...int32) {
	m.Partitions = append(m.Partitions, partition)
	for _, b := range brokers {
		if !slices.Contains(m.Brokers, b) {
			m.Brokers = append(m.Brokers, b)
		}
	}
	slices.Sort(m.Brokers)
}

// withLeader separates out the partitions without a leader, which can be skipped without sending a request.
func withLeader(
	t *clientlib.Topic, parts []clientlib.TopicPartition,
) (readable []clientlib.TopicPartition, rest missingPartitions) {
	byNumber := partitionsByNumber(t)
	for _, tp := range parts {
		if p := byNumber[tp.Partition]; p != nil && p.Leader < 0 {
			rest.add(tp.Partition, p.Replicas...)
		} else {
			readable = append(readable, tp)
		}
	}
	return readable, rest
}

// unresponsive returns the partitions whose leaders did not return an end offset.
func unresponsive(t *clientlib.Topic, parts []clientlib.TopicPartition, ends map[int32]int64) (rest missingPartitions) {
	rest.Led = true
	byNumber := partitionsByNumber(t)
	for _, tp := range parts {
		if _, known := ends[tp.Partition]; !known && byNumber[tp.Partition] != nil {
			rest.add(tp.Partition, byNumber[tp.Partition].Leader)
		}
	}
	return rest
}

func partitionsByNumber(t *clientlib.Topic) map[int32]*clientlib.Partition {
	out := make(map[int32]*clientlib.Partition, len(t.Partitions))
	for i := range t.Partitions {
		out[t.Partitions[i].Partition] = &t.Partitions[i]
	}
	return out
}
