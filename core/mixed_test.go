package core

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/stream"
)

// roundTrip sends a request to a node and waits for the response.
func (v *voters) roundTrip(at int, req kmsg.Request) kmsg.Response {
	v.t.Helper()
	var response kmsg.Response
	v.ask(at, req, func(r *contract.Reply) { response = r.Body })
	for k := 0; k < 20 && response == nil; k++ {
		v.run(100)
	}
	if response == nil {
		v.t.Fatalf("%T got no response", req)
	}
	return response
}

// Apache Kafka nodes and tools send these requests to any node of a mixed cluster.
func TestRequestsFromKafkaNodesInMixedCluster(t *testing.T) {
	v := newVoters(t, 3)
	v.allReady()
	control := v.controller()
	v.mustCreate(control, "a", 1)

	// Brokers forward controller requests.
	quotas := kmsg.NewPtrAlterClientQuotasRequest()
	quotas.Entries = []kmsg.AlterClientQuotasRequestEntry{{}}
	entry := v.roundTrip(v.other(control), quotas).(*kmsg.AlterClientQuotasResponse).Entries[0]
	if errcode.Code(entry.ErrorCode) != errcode.InvalidRequest || entry.ErrorMessage == nil ||
		!strings.Contains(*entry.ErrorMessage, "empty client quota entity") {
		t.Errorf("AlterClientQuotas returned %+v", entry)
	}

	// kafka-transactions also sends DescribeProducers to followers.
	for i := range v.nodes {
		req := kmsg.NewPtrDescribeProducersRequest()
		req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "a", Partitions: []int32{0}}}
		p := v.roundTrip(i, req).(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
		if p.ErrorCode != 0 {
			t.Errorf("replica %d does not describe its producers: %v", i, errcode.Code(p.ErrorCode))
		}
	}

	// Kafka controllers send UpdateRaftVoter until the leader accepts it.
	update := kmsg.NewPtrUpdateRaftVoterRequest()
	update.CurrentLeaderEpoch, update.VoterDirectoryID = int32(v.nodes[control].core.Quorum().Epoch), [16]byte{1}
	update.Listeners = []kmsg.UpdateRaftVoterRequestListener{{Name: "CONTROLLER", Host: "h", Port: 9093}}
	for _, c := range []struct {
		at    int
		voter int
		want  errcode.Code
	}{{control, v.other(control), errcode.None}, {v.other(control), control, errcode.NotLeaderOrFollower},
		{control, 99, errcode.VoterNotFound}} {
		update.VoterID = int32(c.voter)
		if got := v.roundTrip(c.at, update).(*kmsg.UpdateRaftVoterResponse); errcode.Code(got.ErrorCode) != c.want ||
			got.CurrentLeader.LeaderID != int32(control) {
			t.Errorf("UpdateRaftVoter from %d to node %d: %+v, want %v", c.voter, c.at, got, c.want)
		}
	}
}

// Records that arrive after the last upgrade must have bounds, also before the next retention check.
func TestLeadersProposeBoundsWhenTheLastKafkaNodeLeaves(t *testing.T) {
	v := newVoters(t, 3)
	v.allReady()
	control := v.controller()
	v.mustCreate(control, "a", 1)
	hasBoundsAfter := func(r image.Record) bool {
		v.write(control, r)
		v.run(1000)
		img := v.nodes[control].core.Committed
		topic, _ := img.Topic("a")
		_, found := img.Bounds(stream.ID{Topic: topic.ID})
		return found
	}
	if hasBoundsAfter(&image.RegisterBrokerRecord{BrokerID: 9, BrokerEpoch: 1, Fenced: true}) {
		t.Error("the partition has bounds in a mixed cluster")
	}
	if !hasBoundsAfter(&image.UnregisterBrokerRecord{BrokerID: 9, BrokerEpoch: 1}) {
		t.Error("the partition has no bounds after the last Kafka node has left")
	}
}
