package config

import "strings"

// These keys select where the node reads a client's groups for ACLs from. They apply to all listeners, so that a client
// cannot bypass a DENY by connecting to another listener.
const (
	GroupsClaimKey     = "authorizer.groups.claim"
	GroupsRequiredKey  = "authorizer.groups.claim.required"
	GroupsDelimiterKey = "authorizer.groups.claim.delimiter"
	GroupsAttributeKey = "authorizer.groups.certificate.attribute"
)

// AuthorizerEnableKey is the property that sets Node.IgnoresACLs.
const AuthorizerEnableKey = "authorizer.enable"

// GroupSources is the configuration of the groups in tokens and certificates.
type GroupSources struct {
	Claim         string // a name or a path; empty if tokens carry no groups
	ClaimRequired bool
	Delimiter     string // comma, space or none; empty if the operator has not chosen one
	Attribute     string // ou or o; empty if certificates carry no groups
}

var groupSourceKeys = []Key{
	{Name: GroupsClaimKey, Type: String, Internal: true,
		Doc: "Claim of an OAuth token that lists the client's groups for ACLs: a name such as groups, or a path such " +
			"as $.realm_access.roles. If empty, tokens carry no groups."},
	{Name: GroupsRequiredKey, Type: Bool, Default: "true", Internal: true,
		Doc: "Whether the node rejects an OAuth token without the claim that authorizer.groups.claim names. If " +
			"false, such a token has no groups. Super users never need the claim."},
	{Name: GroupsDelimiterKey, Type: String, Valid: []string{"", "comma", "space", "none"}, AnyCase: true,
		Internal: true,
		Doc: "Delimiter between the groups if the claim that authorizer.groups.claim names is a string instead of a " +
			"list. With none, the string is one group. If empty, the node rejects a string that contains a comma or " +
			"a space."},
	{Name: GroupsAttributeKey, Type: String, Valid: []string{"", "ou", "o"}, AnyCase: true, Internal: true,
		Doc: "Attribute of a client certificate's subject whose values are the client's groups for ACLs: OU or O. If " +
			"empty, certificates carry no groups."},
}

func (n *Node) readAuthorizer(v *values) {
	n.IgnoresACLs = !v.flag(AuthorizerEnableKey)
	n.Authorizer, n.SuperUsers = !n.IgnoresACLs && v.text("authorizer.class.name") != "", v.text("super.users")
	n.AllowEveryone = v.flag("allow.everyone.if.no.acl.found")
	n.GroupSources = GroupSources{Claim: v.text(GroupsClaimKey), ClaimRequired: v.flag(GroupsRequiredKey),
		Delimiter: strings.ToLower(v.text(GroupsDelimiterKey)), Attribute: strings.ToLower(v.text(GroupsAttributeKey))}
}

// CredentialGroups reports whether the node reads groups from tokens or certificates.
func (n *Node) CredentialGroups() bool {
	return n.Authorizer && (n.GroupSources.Claim != "" || n.GroupSources.Attribute != "")
}

// StatesGroupSources reports whether the node's configuration sets a source of groups, even to an empty value.
func (n *Node) StatesGroupSources() bool {
	return n.isSetExplicitly(GroupsClaimKey) || n.isSetExplicitly(GroupsAttributeKey)
}

// ManagesACLs reports whether the node serves the requests that list and change ACLs.
func (n *Node) ManagesACLs() bool { return n.Authorizer || n.IgnoresACLs }
