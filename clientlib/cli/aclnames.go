package cli

import (
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/access"
	"odradek/core/config"
)

// principal converts a user name to a principal: alice becomes User:alice, and svc:billing becomes User:svc:billing. A
// capitalized word before a colon is kept as the principal type, because a custom principal builder can define types
// other than User.
func principal(name string) (string, error) {
	name = strings.TrimSpace(name)
	kind, rest, typed := strings.Cut(name, ":")
	switch {
	case name == "" || typed && rest == "" && strings.EqualFold(kind, "User"):
		return "", usagef("the user name is empty: check for an unset shell variable")
	case typed && strings.EqualFold(kind, "User"):
		name = strings.TrimSpace(rest)
	case typed && rest != "" && isPrincipalType(kind):
		return name, nil
	}
	if clean := access.CertificateName(name); clean != name {
		return "", usagef("certificate name %s is not in the form that brokers use: write %s", name, clean)
	}
	return "User:" + name, nil
}

// isPrincipalType reports whether word looks like a Kafka principal type: only letters, and the first in upper case.
func isPrincipalType(word string) bool {
	isLetter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
	return word != "" && word[0] >= 'A' && word[0] <= 'Z' && strings.TrimFunc(word, isLetter) == ""
}

// principals parses the values of --allow or --deny. It rejects unknown principal types and comma-separated lists,
// because such an ACL would match no client and protect nothing.
func principals(flag string, names []string) (out []string, err error) {
	for _, name := range names {
		parsed, err := principal(name)
		if err != nil {
			return nil, err
		}
		kind, rest, _ := strings.Cut(parsed, ":")
		switch {
		case kind != "User" && kind != "Group":
			return nil, usagef("--%s %s has an unknown principal type: for a user with this name, write User:%s", flag,
				name, name)
		case kind == "User" && strings.Contains(rest, ",") && !strings.Contains(rest, "=") &&
			!strings.HasPrefix(name, "User:"):
			return nil, usagef("--%s %s contains a comma: for several users, write --%s %s; for one user with this "+
				"name, write User:%s", flag, name, flag,
				strings.Join(strings.Split(name, ","), " --"+flag+" "), name)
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
	stem, starred := strings.CutSuffix(a.Name, "*")
	switch {
	case !prefixed && a.Pattern != kmsg.ACLResourcePatternTypeLiteral:
		return usagef("invalid --resource-pattern-type: expected literal or prefixed; match and any apply only to " +
			"acl list and acl delete")
	case flag == "" || a.Name == "*" && !prefixed:
		return nil
	case starred && stem == "":
		return usagef("--%s '*' cannot be combined with --resource-pattern-type prefixed: omit the pattern type to "+
			"match all names",
			flag)
	case starred && (a.Type == kmsg.ACLResourceTypeTopic || prefixed || !typed):
		return usagef("--%s '%s' is not a wildcard and would match only that literal name: to match all names that "+
			"start with %s, use --%s %s --resource-pattern-type prefixed", flag, a.Name, stem, flag, stem)
	case a.Type != kmsg.ACLResourceTypeTopic:
		return nil
	}
	name := a.Name
	if prefixed {
		name += "0" // . and .. are valid prefixes, but not valid topic names
	}
	if err := config.CheckTopicName(name); err != nil {
		return usagef("invalid --topic '%s': a topic name has at most 249 letters, digits, dots, hyphens and "+
			"underscores; repeat --topic for several topics", a.Name)
	}
	return nil
}
