package plan

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/config"
	"odradek/core/image"
)

// arrangeACLs sorts the ACLs among the settings, which take several requests. DENY entries come first, and then the
// memberships through which they apply, so that an interrupted restore leaves no ALLOW without the DENY that narrows
// it. It also warns of a DENY that depends on properties which no backup contains.
func (b *builder) arrangeACLs() {
	var places []int
	var acls []*image.AccessControlEntryRecord
	populated := map[string]bool{}
	for i, r := range b.Settings {
		if a, ok := r.(*image.AccessControlEntryRecord); ok {
			places, acls = append(places, i), append(acls, a)
			if _, _, isMembership := access.Membership(a); isMembership {
				populated[a.ResourceName], populated[access.GroupType+":*"] = true, true
			}
		}
	}
	slices.SortStableFunc(acls, func(x, y *image.AccessControlEntryRecord) int { return cmp.Compare(rank(x), rank(y)) })
	for i, a := range acls {
		b.Settings[places[i]] = a
	}
	if i := slices.IndexFunc(acls, func(a *image.AccessControlEntryRecord) bool {
		return access.DeniesGroup(a) && !populated[a.Principal]
	}); i >= 0 {
		b.warn("%s has a DENY ACL but no stored members: check that the nodes set %s or %s as in the source cluster, "+
			"because a restore does not set them", acls[i].Principal, config.GroupsClaimKey, config.GroupsAttributeKey)
	}
}

func rank(a *image.AccessControlEntryRecord) int {
	switch _, _, isMembership := access.Membership(a); {
	case kmsg.ACLPermissionType(a.PermissionType) == kmsg.ACLPermissionTypeDeny:
		return 0
	case isMembership:
		return 1
	}
	return 2
}
