package core

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
)

// answer asks a node and waits.
func (v *voters) answer(at int, req kmsg.Request) kmsg.Response {
	v.t.Helper()
	var answer kmsg.Response
	v.ask(at, req, func(r *contract.Reply) { answer = r.Body })
	for k := 0; k < 20 && answer == nil; k++ {
		v.run(100)
	}
	if answer == nil {
		v.t.Fatalf("%T is not answered", req)
	}
	return answer
}

// TestBesideKafka: what nodes and tools of Apache Kafka ask of any node of a cluster that they share with ours.
func TestBesideKafka(t *testing.T) {
	v := newVoters(t, 3)
	v.allReady()
	control := v.controller()
	v.mustCreate(control, "a", 1)

	// Brokers send on what the controller decides.
	quotas := kmsg.NewPtrAlterClientQuotasRequest()
	quotas.Entries = []kmsg.AlterClientQuotasRequestEntry{{}}
	told := v.answer(v.other(control), quotas).(*kmsg.AlterClientQuotasResponse).Entries[0]
	if errcode.Code(told.ErrorCode) != errcode.InvalidRequest || told.ErrorMessage == nil ||
		!strings.Contains(*told.ErrorMessage, "empty client quota entity") {
		t.Errorf("quotas are answered %+v", told)
	}

	// kafka-transactions asks followers, too.
	for i := range v.nodes {
		req := kmsg.NewPtrDescribeProducersRequest()
		req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: "a", Partitions: []int32{0}}}
		p := v.answer(i, req).(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
		if p.ErrorCode != 0 {
			t.Errorf("replica %d does not tell of its producers: %v", i, errcode.Code(p.ErrorCode))
		}
	}

	// Controllers of Kafka's tell the leader of themselves until it takes it.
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
		if got := v.answer(c.at, update).(*kmsg.UpdateRaftVoterResponse); errcode.Code(got.ErrorCode) != c.want ||
			got.CurrentLeader.LeaderID != int32(control) {
			t.Errorf("voter %d tells node %d of itself: %+v, want %v", c.voter, c.at, got, c.want)
		}
	}
}
