package request

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// groupOnlyJudge returns the authorizer of a user that has all permissions on groups, and none on topics.
func groupOnlyJudge(t *testing.T) *Judge {
	t.Helper()
	img, err := image.Empty().Replay([]image.Record{&image.AccessControlEntryRecord{ID: record.UUID{1},
		ResourceType: int8(kmsg.ACLResourceTypeGroup), ResourceName: "*", Principal: "User:alice", Host: "*",
		PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Operation: int8(kmsg.ACLOperationAll),
		PermissionType: int8(kmsg.ACLPermissionTypeAllow)}}, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	return &Judge{Rules: access.NewRules(&access.Settings{}, img, true), Subject: user("alice"), Image: img}
}

func TestErrorOfGroupHidesDeniedTopics(t *testing.T) {
	topics := []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0}}}
	for _, req := range []kmsg.Request{
		&kmsg.OffsetFetchRequest{Version: 1, Group: "g", Topics: topics},
		&kmsg.OffsetFetchRequest{Version: 7, Group: "g", Topics: topics},
		&kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "g",
			Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "t", Partitions: []int32{0}}}}}},
		&kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "t",
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}},
	} {
		_, after, _ := groupOnlyJudge(t).Request(req)
		resp := CoordinatorError(req, errcode.NotCoordinator)
		after(resp)
		var got []errcode.Code
		if codes(reflect.ValueOf(resp), &got); slices.Contains(got, topicDenied) {
			t.Errorf("%s v%d: %+v", kmsg.NameForKey(req.Key()), req.GetVersion(), resp)
		}
	}
}

func TestHiddenConsumerGroupHasNoState(t *testing.T) {
	_, after, _ := groupOnlyJudge(t).Request(&kmsg.ConsumerGroupDescribeRequest{Groups: []string{"g"}})
	resp := &kmsg.ConsumerGroupDescribeResponse{Groups: []kmsg.ConsumerGroupDescribeResponseGroup{{Group: "g",
		State: "Stable", Epoch: 3, Members: []kmsg.ConsumerGroupDescribeResponseGroupMember{{
			Assignment: kmsg.Assignment{TopicPartitions: []kmsg.AssignmentTopicPartition{{Topic: "t"}}}}}}}}
	after(resp)
	if g := resp.Groups[0]; g.ErrorCode != int16(topicDenied) || g.State != "" || g.Epoch != 0 || g.Members != nil {
		t.Errorf("got %+v", g)
	}
}

func TestRepeatedGroupHasOneDeleteError(t *testing.T) {
	resp := CoordinatorError(&kmsg.DeleteGroupsRequest{Groups: []string{"g", "g"}}, errcode.NotCoordinator)
	if groups := resp.(*kmsg.DeleteGroupsResponse).Groups; len(groups) != 1 {
		t.Errorf("got %+v", groups)
	}
}

func TestOldTransactionalCommitDuringLoad(t *testing.T) {
	for version, want := range []errcode.Code{errcode.CoordinatorNotAvailable, errcode.CoordinatorNotAvailable,
		errcode.CoordinatorLoadInProgress} {
		resp := CoordinatorError(&kmsg.TxnOffsetCommitRequest{Version: int16(version),
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{}}}}},
			errcode.CoordinatorLoadInProgress).(*kmsg.TxnOffsetCommitResponse)
		if got := errcode.Code(resp.Topics[0].Partitions[0].ErrorCode); got != want {
			t.Errorf("version %d: got %v, want %v", version, got, want)
		}
	}
}

// KAFKA-21468: classic clients treat COORDINATOR_LOAD_IN_PROGRESS in a SyncGroup response as fatal.
func TestLoadingCoordinatorMakesSyncingMemberRejoin(t *testing.T) {
	for cause, want := range map[errcode.Code]errcode.Code{ // any order: the cases are independent
		errcode.CoordinatorLoadInProgress: errcode.RebalanceInProgress, errcode.NotCoordinator: errcode.NotCoordinator,
	} {
		resp := CoordinatorError(&kmsg.SyncGroupRequest{Group: "g"}, cause).(*kmsg.SyncGroupResponse)
		if got := errcode.Code(resp.ErrorCode); got != want {
			t.Errorf("%v: got %v, want %v", cause, got, want)
		}
	}
}
