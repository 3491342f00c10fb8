package request

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

func TestRepeatedGroupDoesNotRevealOffsets(t *testing.T) {
	img, err := image.Empty().Replay([]image.Record{&image.AccessControlEntryRecord{ID: record.UUID{1},
		ResourceType: int8(group), ResourceName: "g", PatternType: int8(kmsg.ACLResourcePatternTypeLiteral),
		Principal: "User:alice", Host: "*", Operation: int8(describe),
		PermissionType: int8(kmsg.ACLPermissionTypeAllow)}}, image.At{})
	if err != nil {
		t.Fatal(err)
	}
	j := &Judge{Rules: access.NewRules(&access.Settings{}, img, true), Subject: user("alice"), Image: img}
	_, after, _ := j.Request(&kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{
		{Group: "g"}, {Group: "g", Topics: []kmsg.OffsetFetchRequestGroupTopic{}}}})
	resp := &kmsg.OffsetFetchResponse{Version: 8, Groups: []kmsg.OffsetFetchResponseGroup{
		{Group: "g", Topics: []kmsg.OffsetFetchResponseGroupTopic{{Topic: "secret"}}}, {Group: "g"}}}
	if after(resp); len(resp.Groups[0].Topics) > 0 {
		t.Errorf("the client receives %+v", resp.Groups[0].Topics)
	}
}
