// Package access defines principals and evaluates ACLs, like Kafka's StandardAuthorizer. Start with Subject and
// Rules.Allows.
//
// See design record 85.
package access

import "strings"

// Subject identifies the sender of a request.
type Subject struct {
	Principal Principal
	Host      string // the client's address, without the port
	Listener  string // the name of the listener that received the request
	ByToken   bool   // the client authenticated with a delegation token
	Groups    Groups // from its OAuth token or certificate; Rules adds the stored groups
}

// Principal is the authenticated identity of a client. ACLs write it as Type:Name.
type Principal struct{ Type, Name string }

func (p Principal) String() string { return p.Type + ":" + p.Name }

// Anonymous returns Kafka's principal for unauthenticated clients.
func Anonymous() Principal { return Principal{Type: "User", Name: "ANONYMOUS"} }

// Host returns the host part of host:port, or "" if there is no colon. It converts an IPv4-mapped IPv6 address to IPv4.
func Host(peer string) string {
	host := peer[:max(strings.LastIndexByte(peer, ':'), 0)]
	return strings.TrimPrefix(strings.Trim(host, "[]"), "::ffff:")
}

// ClientHost returns the client's address in the format that Kafka stores for group members.
func (s *Subject) ClientHost() string { return "/" + s.javaHost() }

// javaHost returns the client's address in Java's format, which ACLs use. Java does not abbreviate runs of zeros.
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
