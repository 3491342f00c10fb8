package controller

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Apache Kafka and earlier releases ignore ACLs for groups. That is safe for an ALLOW, but an ignored DENY would grant
// too much access. The checks in this file ensure that a cluster never has both such a node and such a DENY entry.

// checkGroupACLs returns an error if new ACL entries cannot be stored. The error applies to all of the entries, so that
// an ALLOW is never stored without the DENY that restricts it.
func (s *State) checkGroupACLs(img *image.Image, added []image.AccessControlEntryRecord) *Problem {
	if p := s.checkEnforcement(img); p != nil && len(added) > 0 {
		return p
	}
	deny := false
	groups := map[string]map[string]bool{} // the groups of each user who gets a new membership
	var users []string
	for i := range added {
		if err := access.CheckMembership(&added[i]); err != nil {
			return problem(errcode.InvalidRequest, "Invalid group membership: %v.", err)
		}
		if user, group, ok := access.Membership(&added[i]); ok {
			if groups[user] == nil {
				groups[user], users = map[string]bool{}, append(users, user)
			}
			groups[user][group] = true
		}
		deny = deny || access.DeniesGroup(&added[i])
	}
	if len(users) > 0 {
		for a := range img.ACLs() {
			if user, group, ok := access.Membership(a); ok && groups[user] != nil {
				groups[user][group] = true
			}
			deny = deny || access.DeniesGroup(a)
		}
	}
	if i := slices.IndexFunc(users, func(user string) bool { return len(groups[user]) > access.MaxGroups }); i >= 0 {
		return problem(errcode.PolicyViolation, "User %.100q would have %d stored groups, but the limit is %d. Remove "+
			"the user from other groups first.", users[i], len(groups[users[i]]), access.MaxGroups)
	}
	if !deny || !s.Config.Authorizer {
		return nil
	}
	if why := s.missingGroupACLSupport(img); why != "" {
		return problem(errcode.PolicyViolation, "A DENY ACL for a group would not be enforced everywhere, so nothing "+
			"was changed: %s", why)
	}
	return nil
}

// missingGroupACLSupport returns an error message that names a broker or voter that may ignore ACLs for groups, and
// explains the fix. It returns "" if there is no such node.
func (s *State) missingGroupACLSupport(img *image.Image) string {
	const fix = "Run this release of Odradek with authorizer.class.name on that node"
	if b := access.BrokerWithoutGroupACLs(img); b != nil {
		return fmt.Sprintf("broker %d ignores ACLs for groups. %s, or unregister it if you have removed it.", b.ID, fix)
	}
	for _, id := range s.voters() {
		_, isBroker := img.Broker(id)
		switch c := img.Controller(id); {
		case id == s.Self || isBroker:
		case c == nil:
			return fmt.Sprintf("controller %d has not registered, and may ignore ACLs for groups. Start it, or raise "+
				"metadata.version with: odradek cluster features upgrade", id)
		case !image.Offers(c.Features, access.GroupACLsFeature):
			return fmt.Sprintf("controller %d ignores ACLs for groups. %s.", id, fix)
		}
	}
	return ""
}

// keepsMembership reports whether an entry is a membership that a filter matches without naming its user or group. Such
// a filter is meant to revoke permissions, but deleting a membership would lift the group's DENY entries.
func (s *State) keepsMembership(f *access.Choice, a *image.AccessControlEntryRecord) bool {
	_, _, isMembership := access.Membership(a)
	return isMembership && f.Principal == nil && f.Name == nil
}

// wouldBypassGroupDeny reports whether registering a broker would let clients bypass a DENY for a group. A process that
// is already registered may repeat its registration, because it serves clients in any case.
func (s *State) wouldBypassGroupDeny(img *image.Image, id record.NodeID, incarnation record.UUID,
	features []image.FeatureRange) bool {
	old, known := img.Broker(id)
	admitted := known && !image.Offers(old.Features, access.GroupACLsFeature) && old.Incarnation == incarnation
	if admitted || image.Offers(features, access.GroupACLsFeature) ||
		image.Offers(features, access.IgnoresACLsFeature) {
		return false
	}
	return access.ReliesOnGroupDeny(img) && s.Config.Authorizer
}

// rejectGroupACLs returns an error result for each entry of the request if checkGroupACLs rejects the request.
// Otherwise it returns nil.
func (s *State) rejectGroupACLs(img *image.Image, req *kmsg.CreateACLsRequest) []kmsg.CreateACLsResponseResult {
	added := make([]image.AccessControlEntryRecord, len(req.Creations))
	for i := range req.Creations {
		added[i] = recordOfACL(&req.Creations[i])
	}
	p := s.checkGroupACLs(img, added)
	if p == nil {
		return nil
	}
	result := kmsg.CreateACLsResponseResult{ErrorCode: int16(p.Code), ErrorMessage: &p.Message}
	return slices.Repeat([]kmsg.CreateACLsResponseResult{result}, len(added))
}

func recordOfACL(c *kmsg.CreateACLsRequestCreation) image.AccessControlEntryRecord {
	return image.AccessControlEntryRecord{ResourceType: int8(c.ResourceType), ResourceName: c.ResourceName,
		PatternType: int8(c.ResourcePatternType), Principal: c.Principal, Host: c.Host, Operation: int8(c.Operation),
		PermissionType: int8(c.PermissionType)}
}

// checkRestoredGroupACLs is checkGroupACLs for the records of a restore.
func (s *State) checkRestoredGroupACLs(img *image.Image, records []image.Record) *Problem {
	var added []image.AccessControlEntryRecord
	for _, r := range records {
		if a, ok := r.(*image.AccessControlEntryRecord); ok {
			added = append(added, *a)
		}
	}
	return s.checkGroupACLs(img, added)
}
