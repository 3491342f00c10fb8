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

func TestPruneOfGroups(t *testing.T) {
	deny := ACL{Principal: "Group:temps", Host: "*", Operation: kmsg.ACLOperationRead, Name: "t",
		Permission: kmsg.ACLPermissionTypeDeny, Type: kmsg.ACLResourceTypeTopic,
		Pattern: kmsg.ACLResourcePatternTypeLiteral}
	denyAll, alter := deny, deny
	denyAll.Principal = "Group:*"
	alter.Principal, alter.Permission = "Group:ops", kmsg.ACLPermissionTypeAllow
	alter.Type, alter.Name, alter.Operation = kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLOperationAlter
	tim, tom, own := MembershipACL("tim", "temps"), MembershipACL("tom", "temps"), MembershipACL("ann", "ops")
	state := func(acls []ACL) State {
		s := NewState()
		for _, a := range acls {
			s.ACLs[a] = true
		}
		return s
	}
	for name, c := range map[string]struct {
		scope, self              string
		actual, desired, deleted []ACL
		warnings                 int
	}{
		"the files have only the DENY":  {"*", "ann", []ACL{deny, tim}, []ACL{deny}, nil, 1},
		"a DENY outside the scope":      {"Group:temps", "ann", []ACL{denyAll, tim}, nil, nil, 1},
		"the files list other members":  {"*", "ann", []ACL{deny, tim, tom}, []ACL{deny, tom}, []ACL{tim}, 0},
		"the DENY is pruned too":        {"*", "ann", []ACL{deny, tim}, nil, []ACL{tim, deny}, 0},
		"another group's administrator": {"*", "ann", []ACL{alter}, nil, []ACL{alter}, 0},
		"the own group's administrator": {"*", "ann", []ACL{alter, own}, []ACL{own}, nil, 1},
		"unknown groups":                {"*", "", []ACL{alter}, nil, nil, 1},
	} {
		options := Options{Prune: Scope{KindACL: {Pattern(c.scope)}}, Self: c.self}
		p := Compute(state(c.actual), state(c.desired), options)
		var got []ACL
		for _, change := range p.Changes {
			got = append(got, change.ACL)
		}
		if !slices.Equal(got, c.deleted) || len(p.Warnings) != c.warnings {
			t.Errorf("%s: got %v with the warnings %v, want %v", name, got, p.Warnings, c.deleted)
		}
	}
}
