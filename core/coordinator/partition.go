package coordinator

import (
	"math"
	"strconv"
	"strings"

	"odradek/core/record"
)

// Place maps a group or transactional ID to a part of a request.
type Place func(name string) int32

// Among returns a Place that maps each name to its partition of an internal topic.
func Among(partitions int32) Place {
	return func(name string) int32 { return PartitionFor(name, partitions) }
}

// PartitionFor returns the partition of an internal topic that stores a group or transactional ID. Like Kafka, it
// computes abs(String.hashCode) mod partitions. Java hashes UTF-16 code units, and the absolute value of MinInt32
// counts as 0.
func PartitionFor(name string, partitions int32) int32 {
	var h int32
	for _, r := range name {
		if r >= 0x10000 {
			r -= 0x10000
			h = 31*h + 0xd800 + r>>10
			r = 0xdc00 + r&0x3ff
		}
		h = 31*h + r
	}
	if h == math.MinInt32 {
		return 0
	}
	return max(h, -h) % partitions
}

// ShareKey returns the key that PartitionFor hashes to map a share partition to a partition of __share_group_state.
func ShareKey(group string, topic record.UUID, partition int32) string {
	return group + ":" + topic.String() + ":" + strconv.Itoa(int(partition))
}

// ParseShareKey is the inverse of ShareKey. The group can contain colons.
func ParseShareKey(key string) (group string, topic record.UUID, partition int32, ok bool) {
	second := strings.LastIndexByte(key, ':')
	first := strings.LastIndexByte(key[:max(second, 0)], ':')
	if first <= 0 {
		return "", topic, 0, false
	}
	topic, topicErr := record.ParseUUID(key[first+1 : second])
	number, err := strconv.ParseInt(key[second+1:], 10, 32)
	return key[:first], topic, int32(number), topicErr == nil && err == nil
}
