package drill

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
)

// In a run with group ACLs, two out of three request types are authorized through a group. The user belongs to that
// group either through its credential ("claimed") or through the stored member list ("stored"). The group's name is the
// user's name with one of these prefixes.

const claimedPrefix, storedPrefix = "claimed-", "stored-"

// Groups implements cluster.GroupMember.
func (c *conn) Groups() access.Groups {
	if c.user == "" || !c.drill.w.Opt.GroupACLs() {
		return ""
	}
	groups, _ := access.NewGroups("all", claimedPrefix+c.user, "visitors") // the names are valid
	return groups
}

// convertToGroupACLs rewrites the ACLs of a request type's denied and minimal users to apply to groups. The denied user
// keeps its own ALLOW rule, which the DENY rule for its group must override.
func (d *Drill) convertToGroupACLs(
	key kmsg.Key, acls []kmsg.CreateACLsRequestCreation,
) []kmsg.CreateACLsRequestCreation {
	prefix := [...]string{"", claimedPrefix, storedPrefix}[(d.w.Opt.Seed+uint64(key))%3]
	if prefix == "" || !d.w.Opt.GroupACLs() || !d.allEnforceGroups() {
		return acls
	}
	for i, a := range acls {
		user := strings.TrimPrefix(a.Principal, "User:")
		if user == minimalUser(key) || a.PermissionType == kmsg.ACLPermissionTypeDeny {
			acls[i].Principal = "Group:" + prefix + user
		}
	}
	if prefix == storedPrefix {
		for _, user := range []string{minimalUser(key), deniedUser(key)} {
			acls = append(acls, kmsg.CreateACLsRequestCreation{Principal: "Member:" + user, Host: "*",
				ResourceType: kmsg.ACLResourceTypeUser, ResourceName: "Group:" + prefix + user,
				ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: toDescribe,
				PermissionType: kmsg.ACLPermissionTypeAllow})
		}
	}
	return acls
}

// allEnforceGroups reports whether the registration of every node lets the controller accept a DENY for a group.
func (d *Drill) allEnforceGroups() bool {
	for _, n := range d.w.Nodes {
		var features []image.FeatureRange
		if b, ok := d.image().Broker(n.Cfg.NodeID); ok {
			features = b.Features
		} else if c := d.image().Controller(n.Cfg.NodeID); c != nil {
			features = c.Features
		}
		if !image.Offers(features, access.GroupACLsFeature) {
			return false
		}
	}
	return true
}
