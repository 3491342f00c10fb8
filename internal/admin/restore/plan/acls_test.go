package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

func TestRestoreCreatesRestrictionsFirst(t *testing.T) {
	const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
	rule := func(permission kmsg.ACLPermissionType, principal string) image.AccessControlEntryRecord {
		return image.AccessControlEntryRecord{Principal: principal, Host: "*", PermissionType: int8(permission),
			ResourceType: int8(kmsg.ACLResourceTypeTopic), ResourceName: "t", Operation: int8(kmsg.ACLOperationRead),
			PatternType: int8(kmsg.ACLResourcePatternTypeLiteral)}
	}
	f := newPoint(t)
	for i, a := range []image.AccessControlEntryRecord{rule(allow, "User:*"), access.MembershipRecord("tim", "temps"),
		rule(deny, "Group:temps"), rule(deny, "Group:claimed")} {
		a.ID = record.UUID{1, byte(i)}
		f.records = append(f.records, &a)
	}
	for _, o := range []Options{{}, {SecurityOnly: true}} {
		p := f.plan(o)
		var got []string
		for _, r := range p.Settings {
			got = append(got, r.(*image.AccessControlEntryRecord).Principal)
		}
		if want := []string{"Group:temps", "Group:claimed", "Member:tim", "User:*"}; !slices.Equal(got, want) {
			t.Errorf("%+v: got %v, want %v", o, got, want)
		}
		if len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], "Group:claimed") {
			t.Errorf("%+v: got the warnings %q, want one about Group:claimed", o, p.Warnings)
		}
	}
}
