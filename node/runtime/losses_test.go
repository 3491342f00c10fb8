package runtime

import (
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/replica"
)

func TestHealthSaysThatMoreReplicasHaveLostOffsets(t *testing.T) {
	n := &Node{cfg: &config.Node{}, dirs: []*logDir{{path: t.TempDir()}}}
	var ranges []replica.LostRange
	for partition := range int32(reportedLosses + 2) {
		ranges = append(ranges, replica.LostRange{Topic: "orders", Partition: partition, To: 4})
		list := n.unacceptedLosses(ranges)
		text := list[len(list)-1].Text
		saysMore, hasMore := strings.Contains(text, "more partitions"), len(ranges) > reportedLosses
		if len(list) != min(len(ranges), reportedLosses) || saysMore != hasMore {
			t.Errorf("%d replicas have lost offsets, and the last of %d problems is %q", len(ranges), len(list), text)
		}
	}
}
