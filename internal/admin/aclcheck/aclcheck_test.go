package aclcheck

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
)

func TestCheckNamesTheRuleAndTheGroup(t *testing.T) {
	const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
	const write, all = kmsg.ACLOperationWrite, kmsg.ACLOperationAll
	rule := func(permission kmsg.ACLPermissionType, principal string, operation kmsg.ACLOperation) clientlib.ACL {
		return clientlib.ACL{Principal: principal, Host: "*", Operation: operation, Permission: permission,
			Type: kmsg.ACLResourceTypeTopic, Pattern: kmsg.ACLResourcePatternTypePrefixed, Name: "ord"}
	}
	acls := []clientlib.ACL{rule(allow, "User:alice", all), rule(allow, "Group:eng", write),
		rule(deny, "Group:interns", write), clientlib.MembershipACL("bob", "eng")}
	c, err := New(acls, &access.Settings{SuperUsers: []access.Principal{{Type: "User", Name: "root"}}})
	if err != nil {
		t.Fatal(err)
	}
	const allowed, denied, none = "ALLOW PREFIXED ord", "DENY PREFIXED ord",
		"no ACL for this resource allows the operation"
	for _, test := range []struct {
		user      string
		groups    []string
		operation kmsg.ACLOperation
		want      Decision
	}{
		{"alice", nil, write, Decision{true, allowed, &acls[0], "", false}},
		{"alice", []string{"eng"}, write, Decision{true, allowed, &acls[0], "", false}},
		{"alice", []string{"interns"}, all, Decision{false, denied, &acls[2], "interns", false}},
		{"bob", nil, write, Decision{true, allowed, &acls[1], "eng", true}},
		{"bob", nil, all, Decision{Reason: none}},
		{"bob", []string{"interns"}, write, Decision{false, denied, &acls[2], "interns", false}},
		{"carol", []string{"eng"}, write, Decision{true, allowed, &acls[1], "eng", false}},
		{"root", []string{"interns"}, write, Decision{Allowed: true, Reason: "super.users"}},
	} {
		got, err := c.Check(Request{Principal: access.Principal{Type: "User", Name: test.user}, Groups: test.groups,
			Operation: test.operation, Type: kmsg.ACLResourceTypeTopic, Name: "orders"})
		if got.Rule != nil && test.want.Rule != nil && *got.Rule == *test.want.Rule {
			got.Rule = test.want.Rule
		}
		if err != nil || got != test.want {
			t.Errorf("%s in %v, %v: got %+v, %v; want %+v", test.user, test.groups, test.operation, got, err, test.want)
		}
	}
}
