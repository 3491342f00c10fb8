package coordinator

import (
	"math"
	"strconv"
	"strings"

	"odradek/core/record"
)

// Place says to which part of a request a group, or a transactional id, belongs.
type Place func(name string) int32

// Among places names by the partition of an internal topic that has so many.
func Among(partitions int32) Place {
	return func(name string) int32 { return PartitionFor(name, partitions) }
}

// PartitionFor is the partition of an internal topic that a group or a transactional id belongs to.
// It is Kafka's: |String.hashCode| mod partitions, where Java hashes UTF-16 units and the absolute
// value of the smallest number counts as 0.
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

// ShareKey is the name by which PartitionFor places a share partition in __share_group_state.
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
