package access

import (
	"odradek/core/config"
	"odradek/core/image"
)

// The ACLs of a cluster bind every node, whatever its configuration omits (design record 148).

// IgnoresACLsFeature marks the registration of a node whose operator has turned authorization off.
const IgnoresACLsFeature = "odradek.ignores.acls"

// HasACLs reports whether the cluster stores any ACL.
func HasACLs(img *image.Image) bool {
	for range img.ACLs() {
		return true
	}
	return false
}

// LacksAuthorizer reports whether a registration is that of a node which would refuse to start with ACLs. Apache Kafka
// and earlier releases do not announce that.
func LacksAuthorizer(features []image.FeatureRange) bool {
	return image.Offers(features, image.DeletionMarker) && !image.Offers(features, GroupACLsFeature) &&
		!image.Offers(features, IgnoresACLsFeature)
}

// WhyNotStart returns the reason why a node must not start with the ACLs of img, and the fix. It returns "" if the node
// may start.
func WhyNotStart(n *config.Node, img *image.Image) string {
	switch {
	case n.IgnoresACLs || !HasACLs(img):
	case !n.Authorizer:
		return "the cluster has ACLs, but authorizer.class.name is not set, so this node would give every client " +
			"full access; set authorizer.class.name=" + config.StandardAuthorizer + " and super.users, or turn " +
			"authorization off with " + config.AuthorizerEnableKey + "=false"
	case n.Broker && !n.StatesGroupSources() && deniesCredentialGroups(n, img):
		return "the cluster has a DENY ACL for a group, and other brokers read groups from tokens or certificates, " +
			"so clients could bypass the DENY on this broker; set " + config.GroupsClaimKey + " or " +
			config.GroupsAttributeKey + " as on those brokers, or to an empty value if this broker must read no groups"
	}
	return ""
}

// deniesCredentialGroups reports whether a DENY applies to the groups that another broker reads from credentials.
func deniesCredentialGroups(n *config.Node, img *image.Image) bool {
	for b := range img.Brokers() {
		if b.ID != n.NodeID && image.Offers(b.Features, CredentialGroupsFeature) {
			return ReliesOnGroupDeny(img)
		}
	}
	return false
}

// SettingsAt is SettingsOf for a node that has started. Such a node enforces ACLs even without an authorizer. That
// happens only if they were created without the controller's check, for example by a controller of Apache Kafka.
func SettingsAt(n *config.Node, img *image.Image) (s *Settings) {
	if n.Authorizer {
		s, _ = SettingsOf(n)
	} else if !n.IgnoresACLs && HasACLs(img) {
		s, _ = ReadSettings(n.SuperUsers, n.AllowEveryone)
	}
	return s
}
