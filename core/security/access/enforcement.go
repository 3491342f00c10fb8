package access

import (
	"odradek/core/config"
	"odradek/core/image"
)

// Nodes list these features in their registrations. The features are never finalized, so Apache Kafka and earlier
// releases store them and otherwise ignore them.
const (
	GroupACLsFeature        = "odradek.group.acls"        // the node enforces ACLs for groups
	CredentialGroupsFeature = "odradek.credential.groups" // the node reads groups from tokens or certificates
)

// Features returns the features with which a node's registration announces its support for group ACLs.
func Features(n *config.Node) (list []image.FeatureRange) {
	if n.Authorizer {
		list = append(list, image.FeatureRange{Name: GroupACLsFeature, Max: 1})
	}
	if n.IgnoresACLs {
		list = append(list, image.FeatureRange{Name: IgnoresACLsFeature, Max: 1})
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

// ReliesOnGroupDeny reports whether the cluster has both a DENY entry for a group and a way for clients to belong to
// groups: a stored membership, or a broker that reads groups from credentials. If no client can belong to a group, the
// DENY has no effect on any release.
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
