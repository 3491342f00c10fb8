package config

import (
	"slices"
	"strings"
)

// Protocol is the security protocol of a listener. The values are those of Kafka's SecurityProtocol.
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

// SASL reports whether clients authenticate with SASL.
func (p Protocol) SASL() bool { return p == SaslPlaintext || p == SaslSSL }

// ParseProtocol parses the name of a protocol, ignoring case.
func ParseProtocol(name string) (Protocol, bool) {
	i := slices.Index(protocolNames, strings.ToUpper(name))
	return Protocol(max(i, 0)), i >= 0
}

// Protocol returns the security protocol of the named listener, which is the same on all nodes.
func (n *Node) Protocol(listener string) Protocol { return n.protocols[listener] }

// ControllersListener returns the listener that is used to reach controllers, which is the first of
// controller.listener.names. It returns "" if there is none.
func (n *Node) ControllersListener() string {
	if len(n.controllerNames) == 0 {
		return ""
	}
	return n.controllerNames[0]
}

// protocolMap parses a comma-separated list of NAME:PROTOCOL entries.
func protocolMap(s string) (map[string]Protocol, error) {
	const key = "listener.security.protocol.map"
	out := make(map[string]Protocol)
	for _, part := range splitList(s) {
		name, text, ok := strings.Cut(strings.ToUpper(part), ":")
		protocol, known := ParseProtocol(trim(text))
		if !ok || name == "" || !known {
			return nil, keyErr(key, "%s: invalid entry %q; expected NAME:PROTOCOL, where PROTOCOL is one of %s", key,
				part, strings.Join(protocolNames, ", "))
		}
		if before, twice := out[trim(name)]; twice && before != protocol {
			return nil, keyErr(key, "%s maps listener %s to both %s and %s; remove one of the entries", key, trim(name),
				before, protocol)
		}
		out[trim(name)] = protocol
	}
	return out, nil
}

// interBroker selects the inter-broker listener. It prefers inter.broker.listener.name, then the listener that uses
// security.inter.broker.protocol, and then the first listener.
func (n *Node) interBroker(v *values) error {
	if !n.Broker && len(n.Listeners) == 0 {
		return nil // a dedicated controller may share the brokers' configuration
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
			return keyErr(byProtocol, "%s=%s: no entry in listeners uses this security protocol", byProtocol, protocol)
		}
		if i >= 0 {
			name = n.Listeners[i].Name
		}
	}
	switch {
	case name == "" && len(n.Listeners) > 0:
		name = n.Listeners[0].Name
	case name != "" && !slices.ContainsFunc(n.Listeners, func(l Listener) bool { return l.Name == name }):
		return keyErr(byName, "%s=%s is not in listeners; set it to the name of one of the listeners", byName, name)
	case given && name != "" && n.Protocol(name).String() != protocol:
		return keyErr(byProtocol, "%s=%s conflicts with %s=%s, which uses %s; remove %s", byProtocol, protocol, byName,
			name, n.Protocol(name), byProtocol)
	}
	n.InterBroker = name
	return nil
}
