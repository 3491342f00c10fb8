package group

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/request"
)

func TestListGroups(t *testing.T) {
	b := newBroker(t, Defaults())
	b.inState("empty", Empty)
	b.send(commit("simple", "", -1, "alpha", 0, 1))
	b.stableGroup("stable", 1)
	b.joinedGroup("completing", 1)
	for _, c := range []struct {
		states, types, want []string
	}{
		{nil, nil, []string{"completing consumer CompletingRebalance", "empty consumer Empty", "simple  Empty",
			"stable consumer Stable"}},
		{[]string{"stable", " EMPTY"}, []string{"Classic"},
			[]string{"empty consumer Empty", "simple  Empty", "stable consumer Stable"}},
		{nil, []string{"consumer"}, nil},
		{[]string{"unheard of"}, nil, nil},
	} {
		var got []string
		for _, g := range ask[*kmsg.ListGroupsResponse](b,
			&kmsg.ListGroupsRequest{Version: 5, StatesFilter: c.states, TypesFilter: c.types}).Groups {
			got = append(got, fmt.Sprint(g.Group, " ", g.ProtocolType, " ", g.GroupState))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("states %q, types %q: %q, want %q", c.states, c.types, got, c.want)
		}
	}
}

func TestDescribeGroups(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("stable", 1)
	b.joinedGroup("completing", 1)
	r := ask[*kmsg.DescribeGroupsResponse](b, &kmsg.DescribeGroupsRequest{Version: 6,
		Groups: []string{"stable", "completing", "missing"}, IncludeAuthorizedOperations: true})
	if r.Groups[0].AuthorizedOperations != allOperations || r.Groups[2].AuthorizedOperations != -1<<31 {
		t.Errorf("the authorized operations are %d, and on an unknown group %d", r.Groups[0].AuthorizedOperations,
			r.Groups[2].AuthorizedOperations)
	}
	stable, completing, missing := r.Groups[0], r.Groups[1], r.Groups[2]
	if m := stable.Members[0]; stable.State != "Stable" || stable.Protocol != "range" || m.MemberID != ids[0] ||
		m.ClientID != "client" || m.ClientHost != "/127.0.0.1" ||
		string(m.MemberAssignment) != "for "+ids[0] || len(m.ProtocolMetadata) == 0 {
		t.Errorf("a stable group is %+v", stable)
	}
	if completing.State != "CompletingRebalance" || completing.Protocol != "" || len(completing.Members) != 1 ||
		completing.Members[0].ProtocolMetadata != nil {
		t.Errorf("a group without assignment is %+v", completing)
	}
	if missing.State != "Dead" || errcode.Code(missing.ErrorCode) != groupIDNotFound || missing.ErrorMessage == nil {
		t.Errorf("an unknown group is %+v", missing)
	}
	if r := ask[*kmsg.DescribeGroupsResponse](b, &kmsg.DescribeGroupsRequest{Version: 5,
		Groups: []string{"missing"}}); r.Groups[0].State != "Dead" || r.Groups[0].ErrorCode != 0 {
		t.Errorf("to an older client it is %+v", r.Groups[0])
	}
}

func TestDeleteGroups(t *testing.T) {
	b := newBroker(t, Defaults())
	b.stableGroup("stable", 1)
	b.inState("empty", Empty)
	b.send(commit("empty", "", -1, "alpha", 0, 1))
	b.send(commit("empty", "", -1, "beta", 1, 1))
	b.in.Refused = errcode.NotEnoughReplicas
	if code := b.code(b.send(&kmsg.DeleteGroupsRequest{Version: 2,
		Groups: []string{"empty"}})); code != errcode.CoordinatorNotAvailable {
		t.Errorf("while nothing can be written: %v", code)
	}
	b.in.Refused, b.in.MaxBatch = errcode.None, 120 // so that each tombstone needs its own batch
	r := ask[*kmsg.DeleteGroupsResponse](b, &kmsg.DeleteGroupsRequest{Version: 2,
		Groups: []string{"empty", "stable", "missing", "empty"}})
	var got []errcode.Code
	for _, g := range r.Groups {
		got = append(got, errcode.Code(g.ErrorCode))
	}
	if !slices.Equal(got, []errcode.Code{0, nonEmptyGroup, groupIDNotFound}) || len(b.out.Writes) != 3 {
		t.Errorf("deleting got %v with %d batches", got, len(b.out.Writes))
	}
	if b.wantState("empty", Dead); b.load().groups["empty"] != nil {
		t.Error("the next coordinator has the group again")
	}
}

func TestOffsetDelete(t *testing.T) {
	b := newBroker(t, Defaults())
	member := b.stableGroup("g", 1)[0]
	b.send(commit("g", member, 1, "alpha", 0, 1))
	b.send(commit("g", member, 1, "beta", 0, 1))
	b.send(with(join("connect", ""), func(q *joinRequest) { q.Version, q.ProtocolType = 3, "connect" }))
	for _, c := range []struct {
		group, topic string
		partition    int32
		want         errcode.Code
	}{
		{"", "beta", 0, invalidGroupID}, {"missing", "beta", 0, groupIDNotFound}, {"connect", "beta", 0, nonEmptyGroup},
		{"g", "alpha", 0, groupSubscribedToTopic}, {"g", "missing", 0, errcode.UnknownTopicOrPartition}, {"g", "beta",
			9, errcode.UnknownTopicOrPartition},
		{"g", "beta", 1, 0}, {"g", "beta", 0, 0},
	} {
		q := &kmsg.OffsetDeleteRequest{Group: c.group,
			Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: c.topic,
				Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: c.partition}}}}}
		if got := b.code(b.send(q)); got != c.want {
			t.Errorf("%s, %s-%d: %v, want %v", c.group, c.topic, c.partition, got, c.want)
		}
	}
	if b.committed("g", "alpha", 0) != 1 || b.committed("g", "beta", 0) != -1 {
		t.Error("the wrong offsets were deleted")
	}
}

// Offsets are kept if the subscriptions of a group cannot be parsed.
func TestUnparsableSubscriptionKeepsOffsets(t *testing.T) {
	whole := subscription("alpha")
	for _, length := range []int{0, 5, 7} {
		b := newBroker(t, Defaults())
		b.send(with(join("g", ""), func(q *joinRequest) { q.Version, q.Protocols[0].Metadata = 3, whole[:length] }))
		b.advance(6_000)
		b.send(&kmsg.TxnOffsetCommitRequest{Version: 1, Group: "g", ProducerID: 7,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: "beta", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 9}}}}})
		b.mark(7, true)
		q := &kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{
			{Topic: "beta", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}}
		if code := b.code(b.send(q)); code != groupSubscribedToTopic || b.committed("g", "beta", 0) != 9 {
			t.Errorf("%d bytes of a subscription: deleting got %v", length, code)
		}
	}
}

// requests returns a request of each type that the coordinator serves, for two groups where possible.
func requests() []kmsg.Request {
	consumer := []kmsg.OffsetFetchRequestTopic{{Topic: "alpha", Partitions: []int32{0}}}
	return []kmsg.Request{join("g", "m"), sync("g", "m", 1), heartbeat("g", "m", 1), leave("g", "m"),
		commit("g", "m", 1, "alpha", 0, 1),
		&kmsg.TxnOffsetCommitRequest{Version: 3, Group: "g",
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "alpha",
				Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}}},
		&kmsg.OffsetFetchRequest{Version: 1, Group: "g", Topics: consumer}, &kmsg.OffsetFetchRequest{Version: 7,
			Group: "g", Topics: consumer},
		&kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g"}, {Group: "h"}}},
		&kmsg.OffsetDeleteRequest{Group: "g"}, &kmsg.DescribeGroupsRequest{Version: 6, Groups: []string{"g", "h"}},
		&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"g", "h"}}, &kmsg.ListGroupsRequest{Version: 5}}
}

// Every type of error response carries the error code after encoding.
func TestErrorResponsesCarryTheCode(t *testing.T) {
	for _, q := range requests() {
		r := request.CoordinatorError(q, errcode.NotCoordinator)
		code := []byte{0, byte(errcode.NotCoordinator)}
		if body := r.AppendTo(nil); !slices.Contains(windows(body), string(code)) || r.GetVersion() != q.GetVersion() {
			t.Errorf("%s of version %d is rejected with %x", kmsg.NameForKey(q.Key()), q.GetVersion(), body)
		}
	}
	loading := request.CoordinatorError(heartbeat("g", "m", 1), errcode.CoordinatorLoadInProgress)
	if r := loading.(*kmsg.HeartbeatResponse); r.ErrorCode != 0 {
		t.Errorf("a heartbeat during a load got %v", errcode.Code(r.ErrorCode))
	}
}

func windows(b []byte) (pairs []string) {
	for i := 1; i < len(b); i++ {
		pairs = append(pairs, string(b[i-1:i+1]))
	}
	return pairs
}

// TestSplitAndMergeRequests splits requests, sends each part to its coordinator, and merges the responses.
func TestSplitAndMergeRequests(t *testing.T) {
	b := newBroker(t, Defaults())
	for _, q := range requests() {
		parts := request.Split(q, coordinator.Among(50))
		var all kmsg.Response
		groups := 0
		for _, part := range parts {
			b.send(part.Request)
			r := b.responses[b.token]
			if all == nil {
				all = r
			} else {
				request.Merge(all, r)
			}
		}
		switch r := all.(type) {
		case nil:
			if q.Key() != (&kmsg.ListGroupsRequest{}).Key() {
				t.Errorf("no coordinator receives %s", kmsg.NameForKey(q.Key()))
			}
			continue
		case *kmsg.DescribeGroupsResponse:
			groups = len(r.Groups)
		case *kmsg.DeleteGroupsResponse:
			groups = len(r.Groups)
		case *kmsg.OffsetFetchResponse:
			groups = len(r.Groups)
		}
		if groups != 0 && (groups != 2 || len(parts) != 2) || groups == 0 && len(parts) != 1 ||
			parts[0].Partition != 3 {
			t.Errorf("%s: %d parts, the first for partition %d, with %d groups", kmsg.NameForKey(q.Key()), len(parts),
				parts[0].Partition, groups)
		}
	}
	one, failed := &kmsg.ListGroupsResponse{Groups: make([]kmsg.ListGroupsResponseGroup,
		1)}, &kmsg.ListGroupsResponse{ErrorCode: 14}
	if request.Merge(one, failed); one.ErrorCode != 14 || one.Groups != nil {
		t.Errorf("with a shard that still loads the list is %+v", one)
	}
}

// KAFKA-21648: the members of a rebalancing group may have revoked the partitions of their last assignment.
func TestRebalancingGroupIsDescribedWithoutAssignments(t *testing.T) {
	b := newBroker(t, Defaults())
	ids := b.stableGroup("g", 2)
	for i, state := range []State{PreparingRebalance, CompletingRebalance} {
		b.send(join("g", ids[i]))
		b.wantState("g", state)
		r := ask[*kmsg.DescribeGroupsResponse](b, &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{"g"}})
		if got := r.Groups[0].Members[0].MemberAssignment; len(got) > 0 {
			t.Errorf("in %v, a member has the assignment %q", state, got)
		}
	}
}
