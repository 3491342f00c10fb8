package config

import (
	"slices"
	"strings"
)

// Protocol is what is spoken on a listener, in Kafka's numbers (SecurityProtocol).
type Protocol int16

// The protocols.
const (
	Plaintext Protocol = iota
	SSL
	SaslPlaintext
	SaslSSL
)

var protocolNames = []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}

func (p Protocol) String() string { return protocolNames[p] }

// TLS reports whether connections are encrypted.
func (p Protocol) TLS() bool { return p == SSL || p == SaslSSL }

// SASL reports whether clients log in.
func (p Protocol) SASL() bool { return p == SaslPlaintext || p == SaslSSL }

// ParseProtocol reads a protocol's name, in any case.
func ParseProtocol(name string) (Protocol, bool) {
	i := slices.Index(protocolNames, strings.ToUpper(name))
	return Protocol(max(i, 0)), i >= 0
}

// Protocol returns what is spoken on a listener of that name, here and on other nodes.
func (n *Node) Protocol(listener string) Protocol { return n.protocols[listener] }

// ControllersListener is the name of the listener by which controllers are reached: the first of controller.listener.names. Empty: there is none.
func (n *Node) ControllersListener() string {
	if len(n.controllerNames) == 0 {
		return ""
	}
	return n.controllerNames[0]
}

// protocolMap reads NAME:PROTOCOL, ….
func protocolMap(s string) (map[string]Protocol, error) {
	const key = "listener.security.protocol.map"
	out := make(map[string]Protocol)
	for _, part := range splitList(s) {
		name, text, ok := strings.Cut(strings.ToUpper(part), ":")
		protocol, known := ParseProtocol(trim(text))
		if !ok || name == "" || !known {
			return nil, wrong(key, "%s: invalid entry %q; expected NAME:PROTOCOL, where PROTOCOL is one of %s", key,
				part, strings.Join(protocolNames, ", "))
		}
		if before, twice := out[trim(name)]; twice && before != protocol {
			return nil, wrong(key, "%s maps listener %s to both %s and %s; remove one of the entries", key, trim(name),
				before, protocol)
		}
		out[trim(name)] = protocol
	}
	return out, nil
}

// interBroker sets the listener that brokers use among themselves: inter.broker.listener.name, else the one that speaks security.inter.broker.protocol, else the first.
func (n *Node) interBroker(v *values) error {
	if !n.Broker && len(n.Listeners) == 0 {
		return nil // a controller alone is given what its brokers have, and nothing of it is its own
	}
	const byName, byProtocol = "inter.broker.listener.name", "security.inter.broker.protocol"
	name := strings.ToUpper(v.text(byName))
	protocol, given := v.set[byProtocol]
	if name == "" && given {
		i := slices.IndexFunc(n.Listeners, func(l Listener) bool { return l.Name == protocol })
		if i < 0 {
			i = slices.IndexFunc(n.Listeners, func(l Listener) bool { return n.Protocol(l.Name).String() == protocol })
		}
		if i < 0 && len(n.Listeners) > 0 {
			return wrong(byProtocol, "%s=%s: no entry in listeners uses this security protocol", byProtocol, protocol)
		}
		if i >= 0 {
			name = n.Listeners[i].Name
		}
	}
	switch {
	case name == "" && len(n.Listeners) > 0:
		name = n.Listeners[0].Name
	case name != "" && !slices.ContainsFunc(n.Listeners, func(l Listener) bool { return l.Name == name }):
		return wrong(byName, "%s=%s is not in listeners; set it to the name of one of the listeners", byName, name)
	case given && name != "" && n.Protocol(name).String() != protocol:
		return wrong(byProtocol, "%s=%s conflicts with %s=%s, which uses %s; remove %s", byProtocol, protocol, byName,
			name, n.Protocol(name), byProtocol)
	}
	n.InterBroker = name
	return nil
}
