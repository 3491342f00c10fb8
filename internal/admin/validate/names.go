// Package validate checks the names and values that users enter, so that they mean the same in the CLI and the
// console. An error names the accepted forms, but no flag or form field. The caller adds those.
package validate

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/internal/base/input/lazyregexp"
)

// Errors to which the caller adds its own way to name several things.
var (
	ErrList     = errors.New("contains a comma")
	ErrWildcard = errors.New("is not a wildcard")
)

const (
	userPrefix  = "User:"
	groupPrefix = access.GroupType + ":"
)

// LooksLikeList reports whether a name is probably a comma-separated list. A certificate or LDAP name is not.
func LooksLikeList(name string) bool {
	return strings.Contains(name, ",") && !strings.Contains(name, "=")
}

// Name rejects a name that is empty or has characters that a listing would hide.
func Name(what, name string) error {
	switch {
	case name == "":
		return fmt.Errorf("the %s is empty", what)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) || name != strings.TrimSpace(name):
		return fmt.Errorf("invalid %s %q: remove the control characters and the surrounding spaces", what, name)
	}
	return nil
}

// Principal converts a name to a principal: alice becomes User:alice, and svc:billing becomes User:svc:billing. A
// capitalized word before a colon is kept as the type, because a custom principal builder can define other types.
func Principal(typed string) (string, error) {
	name := strings.TrimSpace(typed)
	switch kind, rest, hasColon := strings.Cut(name, ":"); {
	case hasColon && strings.EqualFold(kind, "User"):
		name = strings.TrimSpace(rest)
	case hasColon && strings.EqualFold(kind, access.GroupType):
		return groupPrefix + rest, nil
	case rest != "" && principalType().MatchString(kind):
		return name, nil
	}
	if name == "" {
		return "", errors.New("the user name is empty: expected NAME, User:NAME or Group:NAME")
	}
	if clean := access.CertificateName(name); clean != name {
		return "", fmt.Errorf("certificate name %s is not in the form that brokers use: write %s", name, clean)
	}
	return userPrefix + name, nil
}

var principalType = lazyregexp.New(`^[A-Z][a-zA-Z]*$`)

// NewPrincipal is like Principal, but also rejects a principal for which a new ACL would match no client.
func NewPrincipal(typed string) (string, error) {
	principal, err := Principal(typed)
	if err != nil {
		return "", err
	}
	kind, name, _ := strings.Cut(principal, ":")
	name = strings.TrimSpace(name)
	switch {
	case kind != "User" && kind != access.GroupType:
		return "", fmt.Errorf("%s has an unknown principal type: expected User:NAME or Group:NAME; for a user with "+
			"this name, write User:%[1]s", principal)
	case LooksLikeList(name) && !strings.HasPrefix(typed, kind+":"):
		return "", fmt.Errorf("%s %w: for one principal with this name, write %s", typed, ErrList, principal)
	case kind == access.GroupType:
		return groupPrefix + name, access.CheckGroupName(name)
	}
	return principal, Name("principal's name", name)
}

// UserName checks the name of a new SCRAM user.
func UserName(name string) error {
	if strings.HasPrefix(name, userPrefix) || name == "*" {
		return fmt.Errorf("invalid user name %s: expected the name with which one user authenticates, without User: "+
			"or a wildcard", name)
	}
	return Name("user name", name)
}

// GroupName returns the name of one group of users, without the prefix Group:.
func GroupName(typed string) (string, error) {
	name, hasPrefix := strings.CutPrefix(strings.TrimSpace(typed), groupPrefix)
	switch {
	case name == "*":
		return "", errors.New("* is not a group name: name each group")
	case LooksLikeList(name) && !hasPrefix:
		return "", fmt.Errorf("group %s %w: name each group separately, or write Group:%[1]s for one group", name,
			ErrList)
	}
	return name, access.CheckGroupName(name)
}

// Host checks the host of a new ACL. The authorizer compares addresses, so a host name would never match.
func Host(host string) error {
	if _, err := netip.ParseAddr(host); host != "*" && err != nil && !access.Network(host).IsValid() {
		return errors.New("expected a single IP address such as 10.0.0.7, a range such as 10.0.0.0/8, or *")
	}
	return nil
}

// ResourceName checks the resource name or prefix of a new ACL.
func ResourceName(kind kmsg.ACLResourceType, name string, prefixed bool) error {
	topic := name
	if prefixed {
		topic += "0" // . and .. are valid prefixes
	}
	switch err := Name("resource name", name); {
	case err != nil || name == "*" && !prefixed:
		return err
	case strings.HasSuffix(name, "*"):
		return fmt.Errorf("'%s' %w and would match only that literal name", name, ErrWildcard)
	case kind == kmsg.ACLResourceTypeTopic && config.CheckTopicName(topic) != nil:
		return fmt.Errorf("invalid topic name %q: a topic name has at most 249 letters, digits, dots, hyphens and "+
			"underscores", name)
	}
	return nil
}
