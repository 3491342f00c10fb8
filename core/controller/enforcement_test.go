package controller

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
)

func TestFirstACLNeedsAuthorizerOnEveryNode(t *testing.T) {
	const authorizer = "authorizer.class.name=" + config.StandardAuthorizer
	req := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "t", Principal: "User:a", Host: "*",
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead,
		PermissionType: kmsg.ACLPermissionTypeAllow}}}
	c := newGrowingCluster(t, true, 1, authorizer)
	c.join(1, authorizer)
	c.join(2, config.AuthorizerEnableKey+"=false")
	if records, _ := c.s.CreateACLs(c.img, req); len(records) != 1 {
		t.Fatalf("got %d records, want the ACL", len(records))
	}
	c.join(3)
	records, resp := c.s.CreateACLs(c.img, req)
	if len(records) > 0 || !strings.Contains(*resp.Results[0].ErrorMessage, "Node 3 has no authorizer") {
		t.Errorf("got %d records and %+v, want a rejection", len(records), resp.Results[0])
	}
}
