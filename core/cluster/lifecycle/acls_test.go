package lifecycle_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/parts"
)

// A broker responds to a forwarded ACL change only when it enforces that change. It returns a rejection immediately.
func TestACLResponseWaitsForImage(t *testing.T) {
	acl := &image.AccessControlEntryRecord{ID: record.UUID{1}, ResourceType: 2, ResourceName: "a", PatternType: 3,
		Principal: "User:x", Host: "*", Operation: 3, PermissionType: 3}
	create := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{ResourceType: 2, ResourceName: "a",
		ResourcePatternType: 3, Principal: "User:x", Host: "*", Operation: 3, PermissionType: 3}}}
	created := &kmsg.CreateACLsResponse{Results: make([]kmsg.CreateACLsResponseResult, 1)}
	deleted := &kmsg.DeleteACLsResponse{Results: []kmsg.DeleteACLsResponseResult{{
		MatchingACLs: []kmsg.DeleteACLsResponseResultMatchingACL{{ResourceType: 2, ResourceName: "a",
			ResourcePatternType: 3, Principal: "User:x", Host: "*", Operation: 3, PermissionType: 3}}}}}
	p := parts.New(t)
	for _, step := range []struct {
		name    string
		request kmsg.Request
		answer  kmsg.Response
		awaited image.Record
	}{
		{"rejected", create, &kmsg.CreateACLsResponse{Results: []kmsg.CreateACLsResponseResult{{ErrorCode: 42}}}, nil},
		{"created", create, created, acl},
		{"created again", create, created, nil},
		{"deleted", &kmsg.DeleteACLsRequest{}, deleted, &image.RemoveAccessControlEntryRecord{ID: acl.ID}},
		{"applied before the response", &kmsg.DeleteACLsRequest{}, deleted, nil},
	} {
		p.Effects.Replies = nil
		p.Lifecycle.AnswerForwarded(&lifecycle.Forwarded{Request: &contract.Request{Conn: 5, Body: step.request},
			Then: env.Continuation{Whose: (*controller.Refused)(nil)}}, step.answer)
		if p.Lifecycle.AnswerAutoCreated(); step.awaited != nil {
			if len(p.Effects.Replies) > 0 {
				t.Errorf("%s: the broker responds before it has the change", step.name)
			}
			img, err := p.Committed.Replay([]image.Record{step.awaited}, image.At{Offset: p.Committed.Offset() + 1})
			if err != nil {
				t.Fatal(err)
			}
			p.Committed = img
			p.Lifecycle.AnswerAutoCreated()
		}
		if len(p.Effects.Replies) != 1 {
			t.Errorf("%s: %d responses, want 1", step.name, len(p.Effects.Replies))
		}
	}
}
