package workload

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
)

// The guest's credential names claimedGroup, between two groups that no ACL names. It is in storedGroup while that
// membership is stored. Another user is in foreignGroup.
const (
	claimedGroup = "claimed"
	storedGroup  = "stored"
	foreignGroup = "claim" // a prefix of claimedGroup
)

// Groups implements cluster.GroupMember.
func (l *Line) Groups() access.Groups {
	if !strings.HasSuffix(l.Name, guestLine) || !l.W.Opt.GroupACLs() {
		return ""
	}
	groups, _ := access.NewGroups("all", claimedGroup, "visitors") // the names are valid
	return groups
}

// groupGrants are the entries that a run with ACLs for groups changes.
func groupGrants() []grant {
	return []grant{{}, {deny: true, prefixed: true},
		{group: claimedGroup}, {group: claimedGroup, deny: true, prefixed: true},
		{group: storedGroup, prefixed: true}, {group: storedGroup, deny: true}, {group: storedGroup, member: guestLine},
		{group: foreignGroup}, {group: foreignGroup, deny: true}, {group: foreignGroup, member: "other"}}
}

// forGroup turns the guest's own ACL into the entry that a grant stands for.
func (a *grant) forGroup(acl kmsg.CreateACLsRequestCreation) kmsg.CreateACLsRequestCreation {
	switch {
	case a.member != "":
		acl.Principal, acl.ResourceType, acl.ResourceName = "Member:"+a.member, kmsg.ACLResourceTypeUser, "Group:"+a.group
	case a.group != "":
		acl.Principal = "Group:" + a.group
	}
	return acl
}

// applies is the model of group membership: it reports whether an entry is a rule that applies to the guest.
func (g *granting) applies(a *grant) bool {
	if !a.there || a.member != "" {
		return false
	}
	for _, m := range g.acls {
		if m.there && m.member == guestLine && m.group == a.group {
			return true
		}
	}
	return a.group == "" || a.group == claimedGroup
}
