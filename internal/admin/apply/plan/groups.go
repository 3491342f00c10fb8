package plan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/security/access"
)

// MembershipACL returns the entry that stores a user's membership in a group. A State holds it among its ACLs.
func MembershipACL(user, group string) ACL {
	r := access.MembershipRecord(user, group)
	return ACL{r.Principal, r.Host, kmsg.ACLOperation(r.Operation), kmsg.ACLPermissionType(r.PermissionType),
		kmsg.ACLResourceType(r.ResourceType), kmsg.ACLResourcePatternType(r.PatternType), r.ResourceName}
}

// Membership reports whether an entry is a stored group membership instead of a rule.
func (a ACL) Membership() (user, group string, ok bool) {
	return access.Membership(&image.AccessControlEntryRecord{Principal: a.Principal, Host: a.Host,
		Operation: int8(a.Operation), PermissionType: int8(a.Permission), ResourceType: int8(a.Type),
		PatternType: int8(a.Pattern), ResourceName: a.Name})
}

// owner returns the principal that an entry belongs to. A membership belongs to its group.
func (a ACL) owner() string {
	if _, _, ok := a.Membership(); ok {
		return a.Name
	}
	return a.Principal
}

// inSafeOrder sorts ACLs so that an interrupted plan never leaves an ALLOW in place without the DENY that restricts it.
// DENY entries are created first and deleted last. Memberships in groups that have a DENY are created right after them,
// and deleted right before them.
func (p *planner) inSafeOrder(action Action, acls map[ACL]bool) []ACL {
	denied := map[string]bool{}
	for _, all := range []map[ACL]bool{p.actual.ACLs, p.desired.ACLs} {
		for a := range all { // any order: fills a set
			denied[a.Principal] = denied[a.Principal] || a.Permission == kmsg.ACLPermissionTypeDeny
		}
	}
	rank := func(a ACL) int {
		switch _, _, member := a.Membership(); {
		case a.Permission == kmsg.ACLPermissionTypeDeny:
			return 0
		case member && (denied[a.Name] || denied[access.GroupType+":*"]):
			return 1
		}
		return 2
	}
	sorted := SortedKeys(acls)
	slices.SortStableFunc(sorted, func(a, b ACL) int {
		if action == Delete {
			a, b = b, a
		}
		return cmp.Compare(rank(a), rank(b))
	})
	return sorted
}

// isOwnGroup reports whether a principal is a stored group of the user who applies the plan, before or after the plan.
// If that user's name is known, the user authenticated without a token or certificate, and therefore has only stored
// groups.
func (p *planner) isOwnGroup(principal string) bool {
	name, isGroup := strings.CutPrefix(principal, access.GroupType+":")
	if own := MembershipACL(p.Self, name); !isGroup || name != "*" {
		return isGroup && (p.actual.ACLs[own] || p.desired.ACLs[own])
	}
	for _, all := range []map[ACL]bool{p.actual.ACLs, p.desired.ACLs} {
		for a := range all { // any order: one is enough
			if user, _, ok := a.Membership(); ok && user == p.Self {
				return true
			}
		}
	}
	return false
}

// undeclaredDeniedGroups returns a predicate for group principals. It is true for a group that still has a DENY after
// the plan, but for which the files list no members. The files do not manage the members of such a group, and pruning
// the memberships would grant access.
func (p *planner) undeclaredDeniedGroups() func(principal string) bool {
	denied, declared := map[string]bool{}, map[string]bool{}
	for a := range p.actual.ACLs { // any order: fills a set
		if a.Permission == kmsg.ACLPermissionTypeDeny && !p.Prune.HasACL(a) {
			denied[a.Principal] = true
		}
	}
	for a := range p.desired.ACLs { // any order: fills sets
		if _, _, ok := a.Membership(); ok {
			declared[a.Name] = true
		} else if a.Permission == kmsg.ACLPermissionTypeDeny {
			denied[a.Principal] = true
		}
	}
	return func(principal string) bool {
		return !declared[principal] && (denied[principal] || denied[access.GroupType+":*"])
	}
}
