package workload

import (
	"slices"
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
	if !strings.HasSuffix(l.Name, guestName) || !l.W.Opt.GroupACLs() {
		return ""
	}
	groups, _ := access.NewGroups("all", claimedGroup, "visitors") // the names are valid
	return groups
}

// groupGrants are the entries that a run with ACLs for groups changes.
func groupGrants() []grant {
	return []grant{{}, {deny: true, prefixed: true},
		{group: claimedGroup}, {group: claimedGroup, deny: true, prefixed: true},
		{group: storedGroup, prefixed: true}, {group: storedGroup, deny: true}, {group: storedGroup, member: guestName},
		{group: foreignGroup}, {group: foreignGroup, deny: true}, {group: foreignGroup, member: "other"}}
}

// forGroup turns the guest's own ACL into the entry that a grant stands for.
func (a *grant) forGroup(acl kmsg.CreateACLsRequestCreation) kmsg.CreateACLsRequestCreation {
	switch {
	case a.member != "":
		acl.Principal = "Member:" + a.member
		acl.ResourceType, acl.ResourceName = kmsg.ACLResourceTypeUser, "Group:"+a.group
	case a.group != "":
		acl.Principal = "Group:" + a.group
	}
	return acl
}

// pick returns the entry to change next. With groups, it creates a DENY less often, or one would nearly always hide
// the other entries.
func (g *aclAdmin) pick() int {
	for {
		at := g.rng.IntN(len(g.acls))
		if a := &g.acls[at]; !g.c.W.Opt.GroupACLs() || !a.deny || a.exists || g.rng.IntN(3) == 0 {
			return at
		}
	}
}

// verdictOf is the model of authorization. The verdict is definite if it does not depend on the entries that are in
// doubt.
func verdictOf(acls []grant) (allowed, sure bool) {
	if i := slices.IndexFunc(acls, func(a grant) bool { return a.unsure }); i >= 0 {
		acls[i].unsure, acls[i].exists = false, true
		with, sureWith := verdictOf(slices.Clone(acls))
		acls[i].exists = false
		without, sureWithout := verdictOf(acls)
		return with, sureWith && sureWithout && with == without
	}
	principals := []string{"", claimedGroup}
	for _, a := range acls {
		if a.exists && a.member == guestName {
			principals = append(principals, a.group)
		}
	}
	denied := false
	for _, a := range acls {
		if a.exists && a.member == "" && slices.Contains(principals, a.group) {
			allowed, denied = allowed || !a.deny, denied || a.deny
		}
	}
	return allowed && !denied, true
}
