package manifest

import (
	"maps"
	"slices"
	"strings"

	"odradek/core/security/access"
	"odradek/internal/admin/apply/plan"
)

// group adds the stored members of a group.
func (r *reader) group(o *object) {
	name := strings.TrimPrefix(o.text("name"), access.GroupType+":")
	if err := access.CheckGroupName(name); o.invalid {
		return
	} else if err != nil {
		r.fail(o.node, "%v", err)
		return
	}
	for _, n := range o.list("members") {
		member, ok := r.scalar(n, "a member")
		switch member = strings.TrimPrefix(member, "User:"); {
		case !ok:
		case member == "" || member == "*" || name == "*":
			r.fail(n, "a membership must name one user and one group, without the wildcard *")
		default:
			r.addACL(n, plan.MembershipACL(member, name))
		}
	}
}

// groupDocuments returns a document for each group that has stored members.
func groupDocuments(acls map[plan.ACL]bool) (list []*document) {
	members := map[string][]string{}
	for a := range acls {
		if user, group, ok := a.Membership(); ok {
			members[group] = append(members[group], keepPrefix("User:", user))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		slices.Sort(members[name])
		list = append(list, &document{Kind: "UserGroup", Name: keepPrefix(access.GroupType+":", name),
			Members: members[name]})
	}
	return list
}

// keepPrefix adds the optional prefix to a name that already starts with it. The parser removes one prefix, so the name
// would otherwise change when it is read back.
func keepPrefix(prefix, name string) string {
	if strings.HasPrefix(name, prefix) {
		return prefix + name
	}
	return name
}
