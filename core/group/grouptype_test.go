package group

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
)

// kafkaShareAndStreamsRecords returns the records of a share group and a streams group, with values in an unknown
// format.
func kafkaShareAndStreamsRecords(share, streams string) (log []logged) {
	for _, kind := range []int16{10, 11, 12, 13, 14, 15, 19, 17, 20, 21, 22, 23} {
		names := []string{share, "member"}
		if kind > 15 {
			names[0] = streams
		}
		if slices.Contains([]int16{11, 12, 15, 17, 20, 23}, kind) { // group-level records have no member ID
			names = names[:1]
		}
		log = append(log, logged{producer: coordinator.NoProducer, key: records.Key(kind, names...),
			value: []byte{0, 0, 0, 0, 0, 2, 0}})
	}
	return log
}

// brokerWithKafkaGroups returns a coordinator that has loaded a share group "s" and a streams group "t".
func brokerWithKafkaGroups(t *testing.T) *broker {
	b := newBroker(t, Defaults())
	b.log = kafkaShareAndStreamsRecords("s", "t")
	old := (&committedOffset{offset: 7, time: b.in.Wall}).pair("t", "alpha", 0)
	b.log = append(b.log, logged{producer: coordinator.NoProducer, key: old.Key, value: old.Value})
	b.failover()
	return b
}

// The ID of a share or streams group must not be reused for a consumer group, because Kafka could not load the
// resulting log.
func TestShareAndStreamsGroupIDsAreReserved(t *testing.T) {
	b := brokerWithKafkaGroups(t)
	before := len(b.log)
	for _, id := range []string{"s", "t"} {
		if r := ask[*kmsg.ConsumerGroupHeartbeatResponse](b, newConsumer(b, id, "one",
			"alpha").request()); errcode.Code(r.ErrorCode) != groupIDNotFound {
			t.Errorf("a consumer joins %s: %v", id, errcode.Code(r.ErrorCode))
		}
	}
	one := int32(1)
	member := "member"
	for what, c := range map[string]struct {
		ask  kmsg.Request
		want errcode.Code
	}{
		"join":            {join("s", ""), inconsistentGroupProtocol},
		"join with an id": {join("s", "member"), inconsistentGroupProtocol},
		"commit":          {commit("s", "", -1, "alpha", 0, 1), groupIDNotFound},
		"commit of before": {with(commit("s", "", -1, "alpha", 0, 1),
			func(q *kmsg.OffsetCommitRequest) { q.Version = 8 }), groupIDNotFound},
		"commit of a member":    {commit("t", "member", 2, "alpha", 0, 1), unknownMemberID},
		"commit of transaction": {txnCommit("s"), groupIDNotFound},
		"delete offsets":        {&kmsg.OffsetDeleteRequest{Group: "s"}, groupIDNotFound},
		"heartbeat":             {heartbeat("s", "member", 2), unknownMemberID},
		"sync":                  {sync("s", "member", 2), unknownMemberID},
		"leave":                 {leave("t", "member"), unknownMemberID},
	} {
		if got := b.code(b.send(c.ask)); got != c.want {
			t.Errorf("%s: %v, want %v", what, got, c.want)
		}
	}
	for _, version := range []int16{7, 9} {
		q := &kmsg.OffsetFetchRequest{Version: version, Group: "s"}
		if version == 9 {
			q.Groups = []kmsg.OffsetFetchRequestGroup{{Group: "s", MemberEpoch: -1}}
		}
		r := ask[*kmsg.OffsetFetchResponse](b, q)
		if code := errcode.Code(r.ErrorCode + slices.Concat(r.Groups,
			[]kmsg.OffsetFetchResponseGroup{{}})[0].ErrorCode); code != groupIDNotFound {
			t.Errorf("fetch of version %d: %v", version, code)
		}
	}
	r := ask[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Version: 9,
		Groups: []kmsg.OffsetFetchRequestGroup{{Group: "t", MemberID: &member, MemberEpoch: one}}})
	if errcode.Code(r.Groups[0].ErrorCode) != unknownMemberID {
		t.Errorf("a member of the streams group asks for offsets: %v", errcode.Code(r.Groups[0].ErrorCode))
	}
	list := ask[*kmsg.ListGroupsResponse](b, &kmsg.ListGroupsRequest{Version: 5})
	if len(list.Groups) != 2 || list.Groups[0].GroupType != "share" || list.Groups[1].GroupType != "streams" {
		t.Errorf("listed %+v", list.Groups)
	}
	b.advance(2 * b.in.Config.Groups.RetentionMs)
	if len(b.log) != before {
		t.Errorf("%d records were written", len(b.log)-before)
	}
	if got := b.committed("t", "alpha", 0); got != 7 {
		t.Errorf("the streams group is at offset %d", got)
	}
}

func txnCommit(group string) *kmsg.TxnOffsetCommitRequest {
	return &kmsg.TxnOffsetCommitRequest{Version: 3, Group: group, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: "alpha", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}}}
}

// A streams application may switch to the classic protocol. As in Kafka, the coordinator then deletes the streams group
// and keeps its offsets.
func TestStreamsGroupConvertsToClassic(t *testing.T) {
	b := brokerWithKafkaGroups(t)
	b.stableGroup("t", 1)
	if got := b.committed("t", "alpha", 0); got != 7 {
		t.Errorf("the group resumes at offset %d", got)
	}
	var ended []int16
	for _, l := range b.log {
		if l.value == nil {
			ended = append(ended, int16(l.key[1]))
		}
	}
	if want := []int16{22, 21, 19, 20, 17, 23}; !slices.Equal(ended, want) {
		t.Errorf("the streams group ended with records of the kinds %v, want %v", ended, want)
	}
	if want, got := b.shard.AppendStored(nil), b.load().AppendStored(nil); !bytes.Equal(want, got) ||
		bytes.Contains(want, []byte("streams group")) {
		t.Errorf("a new coordinator has\n%s, this one\n%s", got, want)
	}
}

// An earlier release could create a consumer group with the ID of a share group. Such a group must keep working.
func TestConsumerGroupWithShareGroupIDStillWorks(t *testing.T) {
	b := brokerWithKafkaGroups(t)
	for _, p := range []coordinator.Pair{(&consumerMember{id: "one", topics: []string{"alpha"}}).pair("s"),
		(&consumerGroup{}).epochPair("s", 2, 0)} {
		b.log = append(b.log, logged{producer: coordinator.NoProducer, key: p.Key, value: p.Value})
	}
	b.failover()
	settle(t, newConsumer(b, "s", "one", "alpha"))
	b.advance(2 * int64(b.config.ConsumerSessionMs))
	if code := b.code(b.send(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"s"}})); code != 0 {
		t.Errorf("it is deleted with %v", code)
	}
	if b.shard.groups["s"].shareOrStreamsType() != shareType {
		t.Error("the name is not the share group's again")
	}
}
