package access

import (
	"odradek/core/config"
	"odradek/core/image"
)

// Features in the registrations of nodes. They are never finalized, so Apache Kafka and earlier releases store them and
// otherwise ignore them.
const (
	GroupACLsFeature        = "odradek.group.acls"        // the node enforces ACLs for groups
	CredentialGroupsFeature = "odradek.credential.groups" // it reads groups from tokens or certificates
)

// Features returns what a node registers about ACLs for groups.
func Features(n *config.Node) (list []image.FeatureRange) {
	if n.Authorizer {
		list = append(list, image.FeatureRange{Name: GroupACLsFeature, Max: 1})
	}
	if n.CredentialGroups() {
		list = append(list, image.FeatureRange{Name: CredentialGroupsFeature, Max: 1})
	}
	return list
}

// BrokerWithoutGroupACLs returns a registered broker that ignores ACLs for groups, or nil.
func BrokerWithoutGroupACLs(img *image.Image) *image.Broker {
	for b := range img.Brokers() {
		if !image.Offers(b.Features, GroupACLsFeature) {
			return b
		}
	}
	return nil
}

// ReliesOnGroupDeny reports whether the cluster has a DENY for a group, and a source of groups. Without a source, the
// DENY applies to no client on any release.
func ReliesOnGroupDeny(img *image.Image) bool {
	deny, source := false, false
	for b := range img.Brokers() {
		source = source || image.Offers(b.Features, CredentialGroupsFeature)
	}
	for a := range img.ACLs() {
		_, _, member := Membership(a)
		if deny, source = deny || DeniesGroup(a), source || member; deny && source {
			return true
		}
	}
	return false
}
