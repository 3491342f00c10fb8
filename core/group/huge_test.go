package group

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The time to process a huge request must be linear in its size. A quadratic algorithm would block the node for
// minutes, and this test would time out.
func TestHugeRequestsTakeLinearTime(t *testing.T) {
	const n = 100_000
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprint("n", i)
	}
	instance := "machine"
	classic := join("old", "")
	classic.Protocols[0].Metadata = subscription(names...)
	many := join("many", "")
	many.Protocols = nil
	leaves := &kmsg.LeaveGroupRequest{Version: 5, Group: "new"}
	assigns := sync("old", "", 1, names...)
	deletes := &kmsg.OffsetDeleteRequest{Group: "new"}
	commits := commit("simple", "", -1, "alpha", 0, 1)
	fetches := &kmsg.OffsetFetchRequest{Version: 9}
	reads := newConsumer(nil, "new", "one", names...).request()
	owns := newConsumer(nil, "new", "one", "alpha").request()
	owns.MemberEpoch = 2
	for i, name := range names {
		many.Protocols = append(many.Protocols, kmsg.JoinGroupRequestProtocol{Name: name})
		leaves.Members = append(leaves.Members, kmsg.LeaveGroupRequestMember{MemberID: name})
		deletes.Topics = append(deletes.Topics, kmsg.OffsetDeleteRequestTopic{Topic: name,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}})
		commits.Topics = append(commits.Topics, kmsg.OffsetCommitRequestTopic{Topic: "alpha",
			Partitions: commits.Topics[0].Partitions[:1:1]})
		fetches.Groups = append(fetches.Groups, kmsg.OffsetFetchRequestGroup{Group: name, MemberEpoch: -1})
		owns.Topics = append(owns.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: topicID(name),
			Partitions: []int32{int32(i)}})
	}
	b := newBroker(t, Defaults())
	b.in.MaxBatch = 1 << 30
	for _, c := range []struct {
		name string
		q    kmsg.Request
	}{
		{"join", classic}, {"join with many protocols", many}, {"static join with many protocols",
			with(with(join("many", ""), static(instance)),
				func(q *kmsg.JoinGroupRequest) { q.Protocols = many.Protocols })},
		{"sync", assigns}, {"reads", reads}, {"has", owns},
		{"leave", leaves}, {"delete offsets", deletes}, {"commit", commits}, {"fetch", fetches},
		{"delete groups", &kmsg.DeleteGroupsRequest{Version: 2, Groups: names}},
		{"describe", &kmsg.DescribeGroupsRequest{Version: 6, Groups: names}},
		{"describe consumers", &kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: names}},
		{"list", &kmsg.ListGroupsRequest{Version: 5, StatesFilter: names}},
	} {
		t.Log(c.name) // after a timeout, the last logged name identifies the slow request
		if b.isPending(b.send(c.q)) {
			b.advance(6_000)
		}
	}
	b.advance(30_000)
	if n := pendingRequests(b.shard); n != 0 || len(b.responses) != int(b.token) {
		t.Errorf("%d requests have no response", int(b.token)-len(b.responses))
	}
}
