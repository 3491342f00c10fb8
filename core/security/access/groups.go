package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// GroupType is the type of the principal with which an ACL names a group of users.
const GroupType = "Group"

// These limits apply to the groups in one token or certificate, and to the stored groups of one user. Exceeding a limit
// is an error, because ignoring a group could bypass a DENY for that group.
const (
	MaxGroups         = 1000
	MaxGroupNameBytes = 512
)

// Groups is the set of groups that a client's token or certificate names. The zero value is the empty set. It is a
// string of lines, so that a Subject stays comparable and immutable, and copying it does not allocate.
type Groups string

// UnknownGroups is the value for a client whose token or certificate is not available on this node. Every DENY for a
// group applies to such a client. An ALLOW for a group applies only if the client has a stored membership in that
// group.
const UnknownGroups Groups = "\x00"

// GroupsTag is the tagged field of an Envelope's principal that holds the client's Groups. Apache Kafka skips it.
const GroupsTag = 10085

const groupSeparator = "\n"

// NewGroups returns the set of the given names, without surrounding spaces and without empty names.
func NewGroups(names ...string) (Groups, error) {
	var set []string
	for _, name := range names {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		if err := CheckGroupName(name); err != nil {
			return "", err
		}
		set = append(set, name)
	}
	slices.Sort(set)
	if set = slices.Compact(set); len(set) > MaxGroups {
		return "", fmt.Errorf("%d groups exceed the limit of %d", len(set), MaxGroups)
	}
	return Groups(strings.Join(set, groupSeparator)), nil
}

// ParseGroups validates the bytes of a Groups value that another node has sent.
func ParseGroups(data []byte) (Groups, error) {
	return NewGroups(strings.SplitN(string(data), groupSeparator, MaxGroups+1)...)
}

// CheckGroupName returns an error unless a group can have the name.
func CheckGroupName(name string) error {
	switch {
	case name == "":
		return errors.New("the group name is empty")
	case len(name) > MaxGroupNameBytes:
		return fmt.Errorf("the group name %.40q has %d bytes, but the limit is %d", name, len(name), MaxGroupNameBytes)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("the group name %.40q contains a control character or is not UTF-8", name)
	case name != strings.TrimSpace(name):
		return fmt.Errorf("the group name %.40q starts or ends with a space", name)
	}
	return nil
}

// groupEntries are the ACLs for groups on one resource pattern.
type groupEntries struct {
	byName map[string][]entry // the entries for each group; the name * matches every group
	denies []entry
}

func (g *groupEntries) add(e entry) {
	g.byName[e.principal.Name] = append(g.byName[e.principal.Name], e)
	if e.deny {
		g.denies = append(g.denies, e)
	}
}

// visit calls found for the entries that apply to a client. Its cost does not depend on the ACLs of other groups.
func (g *groupEntries) visit(c *client, found func(*entry)) {
	all := func(list []entry) {
		for i := range list {
			if list[i].isFrom(c.host) {
				found(&list[i])
			}
		}
	}
	if c.groups != "" || len(c.stored) > 0 {
		all(g.byName[wildcardName])
	}
	for rest := string(c.groups); rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, groupSeparator)
		all(g.byName[name])
	}
	for _, name := range c.stored {
		all(g.byName[name])
	}
	if c.who.Type == GroupType { // from a Kafka broker with a custom principal builder
		all(g.byName[c.who.Name])
	}
	if c.unknown {
		all(g.denies)
	}
}

// client holds all attributes of a Subject that an ACL can match.
type client struct {
	who     Principal
	host    string
	groups  Groups
	stored  []string
	unknown bool // the client may have further groups
}

func (r *Rules) clientOf(s *Subject) client {
	c := client{who: s.Principal, host: s.javaHost(), groups: s.Groups, stored: r.members[s.Principal]}
	// A delegation token does not record its owner's groups, and must not let the owner escape a DENY.
	if s.Groups == UnknownGroups || s.ByToken && r.settings.CredentialGroups {
		c.groups, c.unknown = "", true
	}
	return c
}

// StoredGroups returns the sorted stored groups of a principal.
func (r *Rules) StoredGroups(who Principal) []string { return slices.Clone(r.members[who]) }

// CredentialGroups reports whether this node reads groups from tokens or certificates.
func (r *Rules) CredentialGroups() bool { return r.settings.CredentialGroups }
