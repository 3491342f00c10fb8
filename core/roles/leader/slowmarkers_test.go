package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

// The follower is always one attempt behind, and other producers keep writing. A repeated marker is
// acknowledged when its first attempt is committed, and not before.
func TestMarkerOnSlowLink(t *testing.T) {
	for _, version := range []int8{1, 2} {
		n, rep := newNode(t)
		n.commit(t, &image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 5})
		n.assign(rep, n.Self, n.Self, 2)
		attempt := func(producer int64) errcode.Code {
			*n.Effects = contract.Effects{}
			n.leader.OnWriteTxnMarkers(&contract.Request{Body: &kmsg.WriteTxnMarkersRequest{
				Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: producer, ProducerEpoch: 1, Committed: true,
					TransactionVersion: version,
					Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{
						{Topic: rep.Topic, Partitions: []int32{0}}}}}}})
			for id := range n.leader.delayedMarkers { // any order: there is at most one
				n.leader.MarkersTimedOut(id)
			}
			resp := n.Effects.Replies[0].Body.(*kmsg.WriteTxnMarkersResponse)
			return errcode.Code(resp.Markers[0].Topics[0].Partitions[0].ErrorCode)
		}
		attempt(7)
		first := rep.Ends.Log
		attempt(8)
		if code := attempt(7); code != errcode.RequestTimedOut {
			t.Fatalf("version %d: before the marker is replicated: %v", version, code)
		}
		rep.OnWritten(rep.Generation, rep.Ends.Log, &partition.Facts{})
		rep.OnDurable(rep.Generation, rep.Ends.Log, &partition.Facts{})
		if n.fetch(rep, record.NodeID(2), "", first); rep.HighWatermark() != first {
			t.Fatalf("the high watermark is %d, want %d", rep.HighWatermark(), first)
		}
		if code := attempt(7); code != errcode.None {
			t.Errorf("version %d: after the marker is replicated: %v", version, code)
		}
	}
}
