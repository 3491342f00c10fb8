package request

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// describerOf returns the authorizer for a user who may describe one topic.
func describerOf(t *testing.T, name string) *Judge {
	t.Helper()
	img, err := image.Empty().Replay([]image.Record{&image.AccessControlEntryRecord{ID: record.UUID{1},
		ResourceType: int8(topic), ResourceName: name, PatternType: int8(kmsg.ACLResourcePatternTypeLiteral),
		Principal: "User:alice", Host: "*", Operation: int8(describe),
		PermissionType: int8(kmsg.ACLPermissionTypeAllow)}}, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	return &Judge{Rules: access.NewRules(&access.Settings{}, img, true), Subject: user("alice"), Image: img}
}

func pageRequest(cursor string, names ...string) *kmsg.DescribeTopicPartitionsRequest {
	req := &kmsg.DescribeTopicPartitionsRequest{
		Cursor: &kmsg.DescribeTopicPartitionsRequestCursor{Topic: cursor, Partition: 1}}
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	return req
}

// A client can lose the permission for a topic between two pages.
func TestCursorInDeniedTopic(t *testing.T) {
	req := pageRequest("b", "a", "b", "c")
	describerOf(t, "c").Request(req)
	if req.Cursor != nil || len(req.Topics) != 1 || req.Topics[0].Topic != "c" {
		t.Errorf("the handler gets %+v, want all of topic c", req)
	}
	req = pageRequest("b", "a", "b", "c")
	if describerOf(t, "b").Request(req); req.Cursor == nil {
		t.Error("the cursor in an allowed topic is lost")
	}
}

func TestNumberOfTopicDenials(t *testing.T) {
	name := kmsg.MetadataRequestTopic{Topic: kmsg.StringPtr("a")}
	id := kmsg.MetadataRequestTopic{TopicID: [16]byte{1}}
	for _, c := range []struct {
		what string
		req  kmsg.Request
		want int
	}{
		{"a repeated name", &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{name, name}}, 1},
		{"a name and an ID", &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{name, id}}, 0},
		{"an ID in version 11", &kmsg.MetadataRequest{Version: 11, Topics: []kmsg.MetadataRequestTopic{name, id}}, 0},
		{"a repeated name on a later page", pageRequest("b", "a", "b", "b"), 1},
		{"an invalid cursor", pageRequest("a", "b"), 0},
		{"a share key in version 5",
			&kmsg.FindCoordinatorRequest{Version: 5, CoordinatorType: 2, CoordinatorKeys: []string{"g"}}, 0},
	} {
		got := slices.DeleteFunc(authorizationCodes(t, describerOf(t, "other"), c.req),
			func(code errcode.Code) bool { return code == errcode.UnknownTopicID })
		if len(got) != c.want {
			t.Errorf("%s: got the errors %v, want %d", c.what, got, c.want)
		}
	}
}

// The controller may know a topic before the broker does, and does not authorize a forwarded request.
func TestDeletionOfUnknownTopicNeedsPermission(t *testing.T) {
	req := &kmsg.DeleteTopicsRequest{Version: 6,
		Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: kmsg.StringPtr("a")}, {TopicID: [16]byte{1}}}}
	_, after, _ := describerOf(t, "a").Request(req)
	resp := &kmsg.DeleteTopicsResponse{}
	if after(resp); len(req.Topics) > 0 {
		t.Fatalf("the controller gets %+v", req.Topics)
	}
	for i, want := range []errcode.Code{errcode.UnknownTopicOrPartition, errcode.UnknownTopicID} {
		if got := errcode.Code(resp.Topics[i].ErrorCode); got != want {
			t.Errorf("topic %d: got %v, want %v", i, got, want)
		}
	}
}

// Entries with neither a name nor an ID share the zero ID with every entry that has a name.
func TestEmptyEntriesDoNotAuthorizeDeletion(t *testing.T) {
	req := &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("a")}, {}, {}}}
	describerOf(t, "other").Request(req)
	if len(req.Topics) != 2 || req.Topics[0].Topic != nil {
		t.Errorf("the controller gets %+v, want only the empty entries", req.Topics)
	}
}

// The handler may have newer metadata than the authorizer, and would then serve a topic that nobody has authorized.
func TestUnknownTopicIDDoesNotReachHandler(t *testing.T) {
	id := [16]byte{1}
	for _, req := range []kmsg.Request{
		&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{TopicID: id}}},
		&kmsg.OffsetCommitRequest{Version: 10, Topics: []kmsg.OffsetCommitRequestTopic{
			{TopicID: id, Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}},
		&kmsg.TxnOffsetCommitRequest{Version: 6, Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{TopicID: id, Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}},
		&kmsg.OffsetFetchRequest{Version: 10, Groups: []kmsg.OffsetFetchRequestGroup{
			{Topics: []kmsg.OffsetFetchRequestGroupTopic{{TopicID: id, Partitions: []int32{0}}}}}},
	} {
		j, name := describerOf(t, "a"), kmsg.NameForKey(req.Key())
		j.Rules = access.NewRules(&access.Settings{Everyone: true}, j.Image, true)
		_, after, _ := j.Request(req)
		if bytes.Contains(req.AppendTo(nil), id[:]) {
			t.Errorf("%s: the handler gets the unknown ID: %+v", name, req)
		}
		resp := req.ResponseKind()
		if fetched, ok := resp.(*kmsg.OffsetFetchResponse); ok {
			fetched.Groups = make([]kmsg.OffsetFetchResponseGroup, 1)
		}
		after(resp)
		if text := fmt.Sprintf("%+v", resp); !strings.Contains(text, "ErrorCode:100") {
			t.Errorf("%s: the client gets %s, want UNKNOWN_TOPIC_ID", name, text)
		}
	}
}
