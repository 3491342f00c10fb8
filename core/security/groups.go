package security

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/security/access"
)

// GroupReader reads a client's groups from its token or certificate. A nil GroupReader returns no groups. If the groups
// cannot be read, the client is rejected, because continuing with fewer groups could bypass a DENY. Super users need no
// groups, so they are never rejected for that reason.
type GroupReader struct {
	config     config.GroupSources
	path       []string // the path of the groups claim, or nil if tokens carry no groups
	superUsers []access.Principal
}

// NewGroupReader returns the reader that a node's configuration selects, which may be nil.
func NewGroupReader(n *config.Node) (*GroupReader, error) {
	path, err := parseClaimPath(n.GroupSources.Claim)
	if err != nil {
		return nil, keyErr(config.GroupsClaimKey, "invalid %s %q: %v; write a claim name such as groups, or a path "+
			"such as $.realm_access.roles or $.resource_access['my.client'].roles", config.GroupsClaimKey,
			n.GroupSources.Claim, err)
	}
	settings, _ := access.SettingsOf(n)
	if settings == nil || !settings.CredentialGroups {
		return nil, nil
	}
	return &GroupReader{n.GroupSources, path, settings.SuperUsers}, nil
}

// parseClaimPath parses $ followed by steps of the forms .NAME and ['NAME']. Any other text is the name of a top-level
// claim, which is often a URL with dots.
func parseClaimPath(text string) (path []string, err error) {
	rest, isPath := strings.CutPrefix(text, "$")
	if text == "" {
		return nil, nil
	} else if !isPath {
		return []string{text}, nil
	}
	for rest != "" || path == nil {
		var name string
		switch {
		case strings.HasPrefix(rest, "['"), strings.HasPrefix(rest, `["`):
			var closed bool
			if name, rest, closed = strings.Cut(rest[2:], rest[1:2]+"]"); !closed {
				return nil, errors.New("a bracket is not closed")
			}
		case strings.HasPrefix(rest, "."):
			end := 1 + strings.IndexAny(rest[1:]+".", ".[")
			if name, rest = rest[1:end], rest[end:]; name == "*" {
				return nil, errors.New("wildcards are not supported")
			}
		default:
			return nil, errors.New("expected .NAME or ['NAME']")
		}
		if name == "" {
			return nil, errors.New("a step has no name")
		}
		path = append(path, name)
	}
	return path, nil
}

func (g *GroupReader) skipsGroups(user string) bool {
	return g == nil || slices.Contains(g.superUsers, access.Principal{Type: "User", Name: user})
}

// FromClaims returns the groups in the claims of a verified token. The client may see the error.
func (g *GroupReader) FromClaims(user string, claims map[string]any) (groups access.Groups, err error) {
	if g.skipsGroups(user) || g.path == nil {
		return "", nil
	}
	names, err := g.groupNamesInClaims(claims)
	if err == nil {
		groups, err = access.NewGroups(names...)
	}
	if err != nil {
		return "", fmt.Errorf("cannot read groups from the token's claim %q (%s): %w", g.config.Claim,
			config.GroupsClaimKey, err)
	}
	return groups, nil
}

func (g *GroupReader) groupNamesInClaims(claims map[string]any) (names []string, err error) {
	if g.hasGroupOverage(claims) {
		return nil, errors.New("the identity provider left the groups out (overage); configure it to include only " +
			"the groups that are assigned to this application")
	}
	var value any = claims
	for _, name := range g.path {
		object, ok := value.(map[string]any)
		if !ok && value != nil {
			return nil, fmt.Errorf("the value that should contain %q is not an object", name)
		}
		value = object[name]
	}
	switch value := value.(type) {
	case nil:
		return nil, g.missingClaimError()
	case string:
		return g.splitGroupString(strings.TrimSpace(value))
	case []any:
		for _, item := range value {
			name, ok := item.(string)
			if !ok {
				return nil, errors.New("the list contains a value that is not a string")
			}
			names = append(names, name)
		}
		return names, nil
	}
	return nil, errors.New("the value is neither a string nor a list of strings")
}

// hasGroupOverage reports whether the token refers to groups that it does not contain. A token does so with a
// distributed claim of OpenID Connect, or with the hasgroups claim of Microsoft Entra ID.
func (g *GroupReader) hasGroupOverage(claims map[string]any) bool {
	elsewhere, _ := claims["_claim_names"].(map[string]any)
	if _, ok := elsewhere[g.path[0]]; ok {
		return true
	}
	marker := claims["hasgroups"]
	return g.path[0] == "groups" && claims["groups"] == nil && (marker == true || marker == "true")
}

func (g *GroupReader) missingClaimError() error {
	if !g.config.ClaimRequired {
		return nil
	}
	return errors.New("the claim is missing; add it at the identity provider, write a nested claim as $.a.b, or set " +
		config.GroupsRequiredKey + "=false")
}

// splitGroupString splits a string claim into group names. It returns an error instead of guessing the delimiter. Many
// providers send a string for a user with one group, whose name may contain commas or spaces, while others join all
// groups into one string. A wrong guess could bypass a DENY.
func (g *GroupReader) splitGroupString(text string) ([]string, error) {
	switch delimiter := g.config.Delimiter; {
	case delimiter == "none":
	case strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]"):
		return nil, errors.New("the value is a list inside a string; configure the identity provider to send a JSON " +
			"array, or set " + config.GroupsDelimiterKey + "=none if the brackets are part of one name")
	case delimiter == "comma":
		return strings.Split(text, ","), nil
	case delimiter == "space":
		return strings.Fields(text), nil
	case strings.ContainsAny(text, ", "):
		return nil, errors.New("the value is a string with a comma or a space, and may be one group or several; set " +
			config.GroupsDelimiterKey + " to none, comma or space")
	}
	return []string{text}, nil
}

// FromCertificate returns the groups of a verified certificate, given the values of its subject's OU and O attributes.
func (g *GroupReader) FromCertificate(user string, units, organizations []string) (access.Groups, error) {
	if g.skipsGroups(user) || g.config.Attribute == "" {
		return "", nil
	}
	names := units
	if g.config.Attribute == "o" {
		names = organizations
	}
	groups, err := access.NewGroups(names...)
	if err != nil {
		return "", fmt.Errorf("cannot read groups from the certificate's attribute %s (%s): %w",
			strings.ToUpper(g.config.Attribute), config.GroupsAttributeKey, err)
	}
	return groups, nil
}

// ClaimsVerifier is a Verifier that also returns the token's claims.
type ClaimsVerifier func(token Secret) (user string, lifetimeMs int64, claims map[string]any, err error)

// VerifyToken returns the user and the groups of an OAuth token, and for how long the token is valid.
func (l *Logins) VerifyToken(token Secret) (user string, groups access.Groups, lifetimeMs int64, err error) {
	var claims map[string]any
	switch {
	case l.VerifyClaims != nil:
		user, lifetimeMs, claims, err = l.VerifyClaims(token)
	case l.Verify != nil:
		user, lifetimeMs, err = l.Verify(token)
	default:
		err = errors.New("OAuth token validation is not configured on this listener")
	}
	if err == nil {
		groups, err = l.Groups.FromClaims(user, claims)
	}
	return user, groups, lifetimeMs, err
}

// groupNotes returns warnings about group settings that have no effect because authorization is disabled.
func groupNotes(n *config.Node) (out []Note) {
	const why = "the node reads no groups until you set authorizer.class.name=" + config.StandardAuthorizer
	if !n.Authorizer && n.GroupSources.Claim != "" {
		out = append(out, Note{config.GroupsClaimKey, why})
	}
	if !n.Authorizer && n.GroupSources.Attribute != "" {
		out = append(out, Note{config.GroupsAttributeKey, why})
	}
	return out
}
