package controller

import (
	"strings"
	"testing"

	"odradek/core/errcode"
)

// The directory of a partition is named TOPIC-PARTITION, and a file name has at most 255 bytes.
func TestPartitionDirectoryNameMustFit(t *testing.T) {
	s, name := state(t), strings.Repeat("a", 249)
	records, _ := s.CreateTopics(brokers(t, 1), create(topic(name)))
	img := replay(t, brokers(t, 1), records)
	for count, fits := range map[int32]bool{100_000: true, 100_001: false} { // any order: the cases are independent
		_, resp := s.CreatePartitions(img, grow(name, count))
		if code := errcode.Code(resp.Topics[0].ErrorCode); (code != errcode.InvalidPartitions) != fits {
			t.Errorf("%d partitions: %v", count, code)
		}
	}
}
