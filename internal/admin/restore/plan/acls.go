package plan

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/security/access"
)

// arrangeACLs orders the ACLs within the settings, which are sent in several requests. DENY entries come first,
// followed by the group memberships through which they apply. An interrupted restore therefore never leaves an ALLOW
// without the DENY that restricts it. arrangeACLs also warns about a DENY that depends on broker properties, which no
// backup contains.
func (b *builder) arrangeACLs() {
	var indexes []int
	var acls []*image.AccessControlEntryRecord
	hasMembers := map[string]bool{}
	for i, r := range b.Settings {
		if a, ok := r.(*image.AccessControlEntryRecord); ok {
			indexes, acls = append(indexes, i), append(acls, a)
			if _, _, isMembership := access.Membership(a); isMembership {
				hasMembers[a.ResourceName], hasMembers[access.GroupType+":*"] = true, true
			}
		}
	}
	slices.SortStableFunc(acls,
		func(x, y *image.AccessControlEntryRecord) int { return cmp.Compare(restoreOrder(x), restoreOrder(y)) })
	for i, a := range acls {
		b.Settings[indexes[i]] = a
	}
	if i := slices.IndexFunc(acls, func(a *image.AccessControlEntryRecord) bool {
		return access.DeniesGroup(a) && !hasMembers[a.Principal]
	}); i >= 0 {
		b.warn("%s has a DENY ACL but no stored members: check that the nodes set %s or %s as in the source cluster, "+
			"because a restore does not set them", acls[i].Principal, config.GroupsClaimKey, config.GroupsAttributeKey)
	}
}

func restoreOrder(a *image.AccessControlEntryRecord) int {
	switch _, _, isMembership := access.Membership(a); {
	case kmsg.ACLPermissionType(a.PermissionType) == kmsg.ACLPermissionTypeDeny:
		return 0
	case isMembership:
		return 1
	}
	return 2
}
