package cli

import (
	"errors"
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/internal/admin/validate"
)

// principal parses a principal that may already have ACLs.
func principal(name string) (string, error) {
	parsed, err := validate.Principal(name)
	if err != nil {
		return "", usage{err}
	}
	return parsed, nil
}

// principals parses the values of --allow or --deny. It rejects unknown principal types and comma-separated lists,
// because such an ACL would match no client and protect nothing.
func principals(flag string, names []string) (out []string, err error) {
	for _, name := range names {
		parsed, err := validate.NewPrincipal(name)
		if errors.Is(err, validate.ErrList) {
			return nil, usagef("--%s %w; for several, write --%[1]s %[3]s", flag, err,
				strings.ReplaceAll(name, ",", " --"+flag+" "))
		} else if err != nil {
			return nil, usagef("--%s: %w", flag, err)
		}
		out = append(out, parsed)
	}
	return out, nil
}

// checkHost rejects a host that is not an IP address or *. The authorizer compares addresses literally, so a host name
// would never match.
func checkHost(flag, host string) error {
	if _, err := netip.ParseAddr(host); host != "*" && err != nil {
		return usagef("invalid --%s %s: expected a single IP address such as 10.0.0.7, or * for all addresses", flag,
			host)
	}
	return nil
}

// checkNewACL rejects an ACL whose resource pattern could not match what the user intended.
func checkNewACL(a *clientlib.ACL, typed bool) error {
	flag := map[kmsg.ACLResourceType]string{kmsg.ACLResourceTypeTopic: "topic", kmsg.ACLResourceTypeGroup: "group",
		kmsg.ACLResourceTypeTransactionalId: "transactional-id", kmsg.ACLResourceTypeUser: "user-principal",
		kmsg.ACLResourceTypeDelegationToken: "delegation-token"}[a.Type]
	prefixed := a.Pattern == kmsg.ACLResourcePatternTypePrefixed
	err := validate.ResourceName(a.Type, a.Name, prefixed)
	stem, starred := strings.TrimSuffix(a.Name, "*"), errors.Is(err, validate.ErrWildcard)
	switch {
	case !prefixed && a.Pattern != kmsg.ACLResourcePatternTypeLiteral:
		return usagef("invalid --resource-pattern-type: expected literal or prefixed; match and any apply only to " +
			"acl list and acl delete")
	case flag == "" || err == nil:
		return nil
	case starred && stem == "":
		return usagef("--%s '*' cannot be combined with --resource-pattern-type prefixed: omit the pattern type to "+
			"match all names",
			flag)
	case starred && (a.Type == kmsg.ACLResourceTypeTopic || prefixed || !typed):
		return usagef("--%s %w: to match all names that start with %s, use --%[1]s %[3]s --resource-pattern-type "+
			"prefixed", flag, err, stem)
	case starred: // the user has asked for a literal name
		return nil
	}
	return usagef("invalid --%s: %w; repeat --%[1]s for several names", flag, err)
}
