package access

import (
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

// The cluster stores a group membership as an ACL entry that matches no client (design record 85). Memberships are
// therefore authorized, audited, replicated and backed up in the same way as ACLs, and Apache Kafka can read them.

const (
	memberPrefix = "Member:"
	groupPrefix  = GroupType + ":"
)

// MembershipRecord returns the entry, without an ID, that stores a user's membership in a group.
func MembershipRecord(user, group string) image.AccessControlEntryRecord {
	return image.AccessControlEntryRecord{Principal: memberPrefix + user, Host: wildcardHost,
		ResourceType: int8(kmsg.ACLResourceTypeUser), ResourceName: groupPrefix + group,
		PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Operation: int8(describe),
		PermissionType: int8(kmsg.ACLPermissionTypeAllow)}
}

// Membership reports whether an entry is a stored group membership instead of a rule.
func Membership(a *image.AccessControlEntryRecord) (user, group string, ok bool) {
	if user, group, ok = parseMembership(a); !ok {
		return "", "", false
	}
	want := MembershipRecord(user, group)
	if want.ID = a.ID; want != *a {
		return "", "", false
	}
	return user, group, true
}

func parseMembership(a *image.AccessControlEntryRecord) (user, group string, ok bool) {
	user, isMember := strings.CutPrefix(a.Principal, memberPrefix)
	group, isGroup := strings.CutPrefix(a.ResourceName, groupPrefix)
	return user, group, isMember && isGroup && kmsg.ACLResourceType(a.ResourceType) == kmsg.ACLResourceTypeUser
}

// CheckMembership returns an error for an entry that is meant as a membership, but would not act as one.
func CheckMembership(a *image.AccessControlEntryRecord) error {
	user, group, looksLikeMembership := parseMembership(a)
	switch _, _, ok := Membership(a); {
	case !looksLikeMembership:
		return nil
	case !ok:
		return errors.New("a group membership must be a LITERAL entry that allows DESCRIBE from the host *")
	case user == "" || user == wildcardName || group == wildcardName:
		return errors.New("a group membership must name one user and one group, without the wildcard *")
	}
	return CheckGroupName(group)
}

// DeniesGroup reports whether an entry is a DENY for a group.
func DeniesGroup(a *image.AccessControlEntryRecord) bool {
	return kmsg.ACLPermissionType(a.PermissionType) == kmsg.ACLPermissionTypeDeny &&
		strings.HasPrefix(a.Principal, groupPrefix)
}
