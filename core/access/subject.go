// Package access holds principals and the ACL rules that apply to them.
package access

import "strings"

// Subject says who asks.
type Subject struct {
	Principal Principal
	Host      string // address of the client, without its port
	Listener  string // by which it came: its name in listeners
	ByToken   bool   // it has logged in with a delegation token of the principal's
	Groups    Groups // from its OAuth token or certificate; Rules adds the stored groups
}

// Principal is who a client is by its login. In ACLs it reads Type:Name.
type Principal struct{ Type, Name string }

func (p Principal) String() string { return p.Type + ":" + p.Name }

// Anonymous is Kafka's principal of a client without a login.
func Anonymous() Principal { return Principal{Type: "User", Name: "ANONYMOUS"} }

// Host returns the address in host:port; none if that is something else. An IPv4 client of a socket that takes both kinds has its IPv4 address.
func Host(peer string) string {
	host := peer[:max(strings.LastIndexByte(peer, ':'), 0)]
	return strings.TrimPrefix(strings.Trim(host, "[]"), "::ffff:")
}

// ClientHost is the client's address as Kafka stores it with the members of a group.
func (s *Subject) ClientHost() string { return "/" + s.javaHost() }

// javaHost is the client's address as Java prints it, and so ACLs: no zeros are left out.
func (s *Subject) javaHost() string {
	before, after, short := strings.Cut(s.Host, "::")
	if !short {
		return s.Host
	}
	after, zone, zoned := strings.Cut(after, "%")
	groups := make([]string, 0, 8)
	if before != "" {
		groups = append(groups, strings.Split(before, ":")...)
	}
	var last []string
	if after != "" {
		last = strings.Split(after, ":")
	}
	for len(groups)+len(last) < 8 {
		groups = append(groups, "0")
	}
	host := strings.Join(append(groups, last...), ":")
	if zoned {
		host += "%" + zone
	}
	return host
}
