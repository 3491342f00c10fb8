package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
)

func TestEndOffsetNeedsControllerOrFollowers(t *testing.T) {
	v := newControllersAndBrokers(t)
	v.createOf(3, "t", 1, 2)
	v.run(2000)
	topic, _ := v.nodes[3].core.Committed.Topic("t")
	leader := int(topic.Partitions[0].Leader)
	expect := func(want errcode.Code) {
		t.Helper()
		v.run(10_000)
		got := errcode.RequestTimedOut
		v.ask(leader, &kmsg.ListOffsetsRequest{Version: 5, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: "t", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1,
				Timestamp: latestOffset}}}}}, func(r *contract.Reply) {
			got = errcode.Code(r.Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode)
		})
		if v.run(100); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	for controller := range 3 {
		v.isolate(controller)
	}
	expect(errcode.None)
	v.isolate(leader)
	expect(errcode.OffsetNotAvailable)
}
