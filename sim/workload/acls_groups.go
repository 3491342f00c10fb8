package workload

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security/access"
)

// These are the groups of the guest user. The guest's credential lists claimedGroup, between two groups that no ACL
// refers to. The guest belongs to storedGroup while that membership is stored in the metadata. Only another user can
// belong to foreignGroup.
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

// groupACLEntries returns the entries that a run with group ACLs creates and deletes.
func groupACLEntries() []aclEntry {
	return []aclEntry{{}, {deny: true, prefixed: true},
		{group: claimedGroup}, {group: claimedGroup, deny: true, prefixed: true},
		{group: storedGroup, prefixed: true}, {group: storedGroup, deny: true}, {group: storedGroup, member: guestName},
		{group: foreignGroup}, {group: foreignGroup, deny: true}, {group: foreignGroup, member: "other"}}
}

// forGroup converts the guest's own ACL into the group ACL or membership that the entry describes.
func (a *aclEntry) forGroup(acl kmsg.CreateACLsRequestCreation) kmsg.CreateACLsRequestCreation {
	switch {
	case a.member != "":
		acl.Principal = "Member:" + a.member
		acl.ResourceType, acl.ResourceName = kmsg.ACLResourceTypeUser, "Group:"+a.group
	case a.group != "":
		acl.Principal = "Group:" + a.group
	}
	return acl
}

// pick returns the index of the entry to change next. With groups, it creates a DENY rule less often, because otherwise
// one would nearly always override the other entries.
func (g *aclAdmin) pick() int {
	for {
		at := g.rng.IntN(len(g.acls))
		if a := &g.acls[at]; !g.client.W.Opt.GroupACLs() || !a.deny || a.exists || g.rng.IntN(3) == 0 {
			return at
		}
	}
}
