package access

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

// Choice is an ACL filter, as used by DescribeAcls and DeleteAcls. A nil name, principal or host matches any value.
type Choice struct {
	Type       kmsg.ACLResourceType
	Pattern    kmsg.ACLResourcePatternType
	Name       *string
	Principal  *string
	Host       *string
	Operation  kmsg.ACLOperation
	Permission kmsg.ACLPermissionType
}

// Unknown returns the name of the part of the filter that has an unknown enum value, or "" if the filter is valid.
func (f *Choice) Unknown() string {
	switch {
	case f.Type < kmsg.ACLResourceTypeAny || f.Type > kmsg.ACLResourceType(7) || f.Pattern < kmsg.ACLResourcePatternTypeAny || f.Pattern > kmsg.ACLResourcePatternTypePrefixed:
		return "patternFilter"
	case f.Operation < kmsg.ACLOperationAny || f.Operation > kmsg.ACLOperation(15) || f.Permission < kmsg.ACLPermissionTypeAny || f.Permission > kmsg.ACLPermissionTypeAllow:
		return "entryFilter"
	}
	return ""
}

// Matches reports whether an ACL matches the filter.
func (f *Choice) Matches(a *image.AccessControlEntryRecord) bool {
	is := func(want *string, have string) bool { return want == nil || *want == have }
	return (f.Type == kmsg.ACLResourceTypeAny || f.Type == kmsg.ACLResourceType(a.ResourceType)) && f.matchesName(kmsg.ACLResourcePatternType(a.PatternType), a.ResourceName) &&
		is(f.Principal, a.Principal) && is(f.Host, a.Host) && (f.Operation == kmsg.ACLOperationAny || f.Operation == kmsg.ACLOperation(a.Operation)) &&
		(f.Permission == kmsg.ACLPermissionTypeAny || f.Permission == kmsg.ACLPermissionType(a.PermissionType))
}

// matchesName compares the resource name. The pattern type MATCH selects every ACL that applies to the name, including
// wildcard and prefixed ACLs. The other types require an exact match.
func (f *Choice) matchesName(pattern kmsg.ACLResourcePatternType, name string) bool {
	if f.Pattern != kmsg.ACLResourcePatternTypeAny && f.Pattern != kmsg.ACLResourcePatternTypeMatch && f.Pattern != pattern {
		return false
	}
	switch {
	case f.Name == nil:
		return true
	case f.Pattern != kmsg.ACLResourcePatternTypeMatch:
		return *f.Name == name
	case pattern == kmsg.ACLResourcePatternTypePrefixed:
		return strings.HasPrefix(*f.Name, name)
	}
	return *f.Name == name || name == wildcardName
}
