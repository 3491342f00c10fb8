package access

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

// DecidingACL returns the ACL that decides Allows, or nil if no ACL does. You must not modify it.
func (r *Rules) DecidingACL(s *Subject, operation kmsg.ACLOperation, on kmsg.ACLResourceType,
	name string) *image.AccessControlEntryRecord {
	if !r.loaded || slices.Contains(r.settings.SuperUsers, s.Principal) {
		return nil
	}
	switch v := r.evaluate(s, operation, on, name); {
	case v.denied != nil:
		return v.denied.acl
	case v.allowed != nil:
		return v.allowed.acl
	}
	return nil
}

// describe returns the permission and the resource pattern, such as "DENY PREFIXED logs-".
func (e *entry) describe() string {
	permission, pattern := "ALLOW ", "LITERAL "
	if e.deny {
		permission = "DENY "
	}
	if kmsg.ACLResourcePatternType(e.acl.PatternType) == kmsg.ACLResourcePatternTypePrefixed {
		pattern = "PREFIXED "
	}
	return permission + pattern + e.acl.ResourceName
}
