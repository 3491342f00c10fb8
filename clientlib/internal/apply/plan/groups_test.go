package plan

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMembershipsChangeInASafeOrder(t *testing.T) {
	rule := func(permission kmsg.ACLPermissionType, principal string) ACL {
		return ACL{Principal: principal, Host: "*", Operation: kmsg.ACLOperationRead, Permission: permission,
			Type: kmsg.ACLResourceTypeTopic, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: "t"}
	}
	deny, restricts := rule(kmsg.ACLPermissionTypeDeny, "Group:temps"), MembershipACL("ann", "temps")
	allow, grants := rule(kmsg.ACLPermissionTypeAllow, "Group:eng"), MembershipACL("ann", "eng")
	full := NewState()
	full.ACLs = map[ACL]bool{deny: true, restricts: true, allow: true, grants: true}
	for name, c := range map[string]struct {
		plan Plan
		want []ACL
	}{
		"create": {Compute(NewState(), full, Options{}), []ACL{deny, restricts, allow, grants}},
		"prune":  {Compute(full, NewState(), Options{Prune: Everything()}), []ACL{allow, grants, restricts, deny}},
		"own":    {Compute(full, NewState(), Options{Prune: Everything(), Self: "ann"}), []ACL{allow, deny}},
		"user":   {Compute(full, NewState(), Options{Prune: Scope{KindACL: {"ann"}}}), nil},
	} {
		var got []ACL
		for _, change := range c.plan.Changes {
			got = append(got, change.ACL)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
