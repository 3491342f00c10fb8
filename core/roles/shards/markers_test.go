package shards

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// A Kafka leader merges the results for all markers of a producer, and may reorder them. Each marker must still get its
// own result, and a marker that the response omits gets none.
func TestMergedMarkerResponsesAreSplit(t *testing.T) {
	marker := func(producer int64, topic string, partition int32) *outgoingMarker {
		return &outgoingMarker{call: uint64(partition), marker: kmsg.WriteTxnMarkersRequestMarker{ProducerID: producer,
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: topic, Partitions: []int32{partition}}}}}
	}
	items := []*outgoingMarker{marker(7, "a", 1), marker(8, "a", 2), marker(7, "b", 3), marker(8, "b", 4)}
	partition := func(p int32, code errcode.Code) []kmsg.WriteTxnMarkersResponseMarkerTopicPartition {
		return []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{{Partition: p, ErrorCode: int16(code)}}
	}
	resp := &kmsg.WriteTxnMarkersResponse{Markers: []kmsg.WriteTxnMarkersResponseMarker{
		{ProducerID: 8, Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{Topic: "a", Partitions: partition(2, errcode.None)}}},
		{ProducerID: 7, Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{
			{Topic: "b", Partitions: partition(3, errcode.NotLeaderOrFollower)},
			{Topic: "a", Partitions: partition(1, errcode.None)}}},
	}}
	h := &Host{}
	h.markersSent(items, resp)
	want := []errcode.Code{errcode.None, errcode.None, errcode.NotLeaderOrFollower}
	for i, e := range h.events {
		r, _ := e.response.(*kmsg.WriteTxnMarkersResponse)
		switch {
		case i == len(want):
			if e.response != nil {
				t.Errorf("marker %d has the response %v", i, e.response)
			}
		case r == nil:
			t.Errorf("marker %d has no response", i)
		case errcode.Code(r.Markers[0].Topics[0].Partitions[0].ErrorCode) != want[i]:
			t.Errorf("marker %d has the response %v, want %v", i, r, want[i])
		}
	}
}
