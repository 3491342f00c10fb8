package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/core/mirror"
)

// Pattern is a name, or a prefix followed by an asterisk.
type Pattern string

// Prefix returns the pattern without its asterisk, and whether it has one.
func (p Pattern) Prefix() (string, bool) { return strings.CutSuffix(string(p), "*") }

// Matches reports whether the pattern selects a name.
func (p Pattern) Matches(name string) bool {
	prefix, open := p.Prefix()
	return name == prefix || open && strings.HasPrefix(name, prefix)
}

// Scope selects resources by kind and name.
type Scope map[Kind][]Pattern

// Everything returns the scope that selects all resources.
func Everything() Scope {
	return Scope{KindTopic: {"*"}, KindUser: {"*"}, KindACL: {"*"}, KindQuota: {"*"}, KindMirror: {"*"}}
}

// ParseScope parses selectors of the form KIND=PATTERN.
func ParseScope(selectors []string) (Scope, error) {
	scope := Scope{}
	for _, selector := range selectors {
		name, pattern, _ := strings.Cut(selector, "=")
		kind := Kind(strings.TrimSuffix(strings.ToLower(strings.TrimSpace(name)), "s"))
		pattern = strings.TrimSpace(pattern)
		prefix, _ := Pattern(pattern).Prefix()
		switch {
		case !slices.Contains(Kinds, kind) || pattern == "":
			return nil, fmt.Errorf("%q: expected topics, users, acls, quotas or mirrors, then = and a name or a "+
				"prefix with *, such as 'topics=orders.*'", selector)
		case strings.Contains(prefix, "*"):
			return nil, fmt.Errorf("%q: * is allowed only at the end of the pattern", selector)
		case kind == KindTopic && strings.ContainsFunc(prefix, notInTopicNames):
			return nil, fmt.Errorf("%q: no topic name matches; use one name or prefix, not a list or a regular "+
				"expression", selector)
		}
		scope[kind] = append(scope[kind], Pattern(pattern))
	}
	return scope, nil
}

func notInTopicNames(r rune) bool {
	return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
}

// Has reports whether the scope selects a topic or a user.
func (s Scope) Has(kind Kind, name string) bool {
	return slices.ContainsFunc(s[kind], func(p Pattern) bool { return p.Matches(name) })
}

// HasACL reports whether the scope selects an ACL's principal, with or without the type User.
func (s Scope) HasACL(a ACL) bool {
	user, isUser := strings.CutPrefix(a.Principal, "User:")
	return s.Has(KindACL, a.owner()) || isUser && s.Has(KindACL, user)
}

// HasQuota reports whether the scope selects a quota entity. It matches the user name, or the client ID or IP address
// if the entity has no user.
func (s Scope) HasQuota(e Entity) bool { return s.Has(KindQuota, cmp.Or(e.User, e.ClientID, e.IP)) }

// Select returns the resources of a state that are in the scope, without transient topic configs and read-only
// topics.
func (s Scope) Select(state State) State {
	out := State{map[string]Topic{}, maps.Clone(state.Users), maps.Clone(state.ACLs), maps.Clone(state.Quotas),
		maps.Clone(state.Mirrors), map[string]string{}}
	for name, topic := range state.Topics { // any order: fills a map
		if s.Has(KindTopic, name) && state.ReadOnly[name] == "" {
			topic.Config = maps.Clone(topic.Config)
			maps.DeleteFunc(topic.Config, func(key, _ string) bool { return Transient(key) })
			out.Topics[name] = topic
		}
	}
	maps.DeleteFunc(out.Users, func(name string, _ []string) bool { return !s.Has(KindUser, name) })
	maps.DeleteFunc(out.ACLs, func(a ACL, _ bool) bool { return !s.HasACL(a) })
	maps.DeleteFunc(out.Quotas, func(e Entity, _ map[string]string) bool { return !s.HasQuota(e) })
	maps.DeleteFunc(out.Mirrors, func(name string, _ mirror.Spec) bool { return !s.Has(KindMirror, name) })
	return out
}
