package config

import (
	"fmt"
	"slices"
	"strings"
)

const (
	listenersKey   = "listeners"
	protocolMapKey = "listener.security.protocol.map"

	// MaxListeners is the number of listeners that a dynamic change can give a broker.
	MaxListeners = 100
	// MaxBrokerConfigs is the number of dynamic properties of one broker.
	MaxBrokerConfigs = 2000
)

// storeKeys are the locations, contents and passwords of a listener's keystore and truststore. They are the only
// properties that can change while the listener is open.
var storeKeys = []string{
	"ssl.key.password", "ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location",
	"ssl.keystore.password", "ssl.keystore.type", "ssl.truststore.certificates", "ssl.truststore.location",
	"ssl.truststore.password", "ssl.truststore.type",
}

// sharedSecurityKeys are the TLS and SASL properties that Kafka accepts dynamically without a listener prefix.
var sharedSecurityKeys = []string{
	"sasl.enabled.mechanisms", "sasl.jaas.config", "sasl.kerberos.principal.to.local.rules",
	"sasl.kerberos.service.name", "ssl.cipher.suites", "ssl.client.auth", "ssl.enabled.protocols",
	"ssl.endpoint.identification.algorithm",
}

// javaTLSKeys select parts of Java's TLS implementation. They have no effect here.
var javaTLSKeys = []string{
	"ssl.keymanager.algorithm", "ssl.protocol", "ssl.secure.random.implementation", "ssl.trustmanager.algorithm",
}

// IsListenerKey reports whether a dynamic property configures listeners. Such a property belongs to one broker, and
// the runtime applies it, because it needs files and sockets.
func IsListenerKey(name string) bool {
	base := baseKey(name)
	switch {
	case slices.Contains(javaTLSKeys, base):
		return true
	case base == name:
		return name == listenersKey || name == protocolMapKey || slices.Contains(sharedSecurityKeys, name)
	}
	// The ssl.allow.* properties relax the validation of dynamic changes, so they cannot be set dynamically.
	return perListenerKey(name) != nil && !strings.HasPrefix(base, "ssl.allow.")
}

// baseKey returns the broker property that listener.name.NAME[.MECHANISM].KEY overrides. It returns any other name
// unchanged.
func baseKey(name string) string {
	rest, ok := strings.CutPrefix(name, listenerPrefix)
	for ok {
		if _, rest, ok = strings.Cut(rest, "."); ok && isBrokerKey(rest) {
			return rest
		}
	}
	return name
}

func isBrokerKey(name string) bool {
	_, isOdradekKey := Find(NodeKeys, name)
	_, isKafkaKey := inertKeys[name]
	return isOdradekKey || isKafkaKey
}

// IsStoreKey reports whether a property, with or without a listener prefix, describes a keystore or a truststore.
func IsStoreKey(name string) bool { return slices.Contains(storeKeys, baseKey(name)) }

// CheckBrokerScope rejects changes that are valid only for a single broker or only for all, and too many properties.
// broker is the resource name, which is empty for the cluster default.
func CheckBrokerScope(broker string, before, after []Entry) error {
	if len(after) > max(MaxBrokerConfigs, len(before)) {
		return fmt.Errorf("a broker can have at most %d dynamic properties; delete those of removed listeners",
			MaxBrokerConfigs)
	}
	for _, e := range after {
		if err := checkAvailabilityScope(broker, e.Key); err != nil && !slices.Contains(before, e) {
			return err
		}
		if broker != "" && isPolicyKey(e.Key) && !slices.Contains(before, e) {
			return fmt.Errorf("%s applies to the whole cluster; change it with --brokers", e.Key)
		}
		if broker != "" && e.Key == DeletionPausedKey && !slices.Contains(before, e) {
			return fmt.Errorf("%s applies to all brokers, because a leader's retention also deletes the records of "+
				"its followers; change it with --brokers", e.Key)
		}
		if broker == "" && IsListenerKey(e.Key) && !slices.Contains(before, e) {
			//lint:ignore ST1005 this is Kafka's text
			return fmt.Errorf("Cannot update these configs at default cluster level, broker id must be specified: [%s]",
				e.Key)
		}
	}
	return nil
}

// checkListenerValue checks what the controller can check without the broker's files.
func checkListenerValue(e Entry) (err error) {
	switch e.Key {
	case listenersKey:
		var list []Listener
		if list, err = parseListeners(e.Key, e.Value); len(list) > MaxListeners {
			err = fmt.Errorf("listeners has %d entries, and the limit is %d", len(list), MaxListeners)
		}
	case protocolMapKey:
		_, err = protocolMap(e.Value)
	case PerIPOverrides:
		_, err = parseHostLimits(e.Value)
	}
	return err
}

// ListenerEntries returns the entries that configure listeners.
func ListenerEntries(stored []Entry) []Entry {
	return slices.DeleteFunc(slices.Clone(stored), func(e Entry) bool { return !IsListenerKey(e.Key) })
}

// WithListeners returns a copy of the static configuration n with the listeners that the stored entries define. It
// rejects changes to the listeners that clients or other nodes connect to, because the node has already registered
// these with the controller.
func (n *Node) WithListeners(stored []Entry) (*Node, error) {
	next := *n
	var err error
	if text, ok := lookup(stored, protocolMapKey); ok {
		if next.protocols, err = protocolMap(text); err != nil {
			return nil, err
		}
	}
	if text, ok := lookup(stored, listenersKey); ok {
		if next.Listeners, err = n.brokerListeners(text); err != nil {
			return nil, err
		}
	}
	for _, l := range next.Listeners {
		if _, ok := next.protocols[l.Name]; !ok {
			return nil, fmt.Errorf("listener %s is not in %s; add an entry such as %s:SSL", l.Name, protocolMapKey,
				l.Name)
		}
	}
	for _, name := range n.controllerNames {
		if next.Protocol(name) != n.Protocol(name) {
			return nil, protocolChanged(name)
		}
	}
	for _, l := range n.Listeners {
		advertised := slices.ContainsFunc(n.advertised(), hasListenerName(l.Name))
		switch i := slices.IndexFunc(next.Listeners, hasListenerName(l.Name)); {
		case !advertised && l.Name != n.InterBroker:
		case i < 0:
			return nil, fmt.Errorf("listener %s is advertised or used between brokers, so it cannot be removed "+
				"dynamically; keep it in listeners, or change the configuration file and restart the broker", l.Name)
		case next.Listeners[i] != l:
			return nil, addressChanged(l)
		case next.Protocol(l.Name) != n.Protocol(l.Name):
			return nil, protocolChanged(l.Name)
		}
	}
	return &next, nil
}

func hasListenerName(name string) func(Listener) bool {
	return func(l Listener) bool { return l.Name == name }
}

// brokerListeners parses a stored value of listeners. Port 0 keeps the port of the static listener of that name.
func (n *Node) brokerListeners(text string) (out []Listener, err error) {
	all, err := parseListeners(listenersKey, text)
	static := slices.Concat(n.Listeners, n.Controllers)
	for _, l := range all {
		i := slices.IndexFunc(static, hasListenerName(l.Name))
		if i >= 0 && l.Port == 0 {
			l.Port = static[i].Port
		}
		switch {
		case !slices.Contains(n.controllerNames, l.Name):
			out = append(out, l)
		case i >= 0 && l != static[i]:
			return nil, addressChanged(static[i])
		}
	}
	if len(out) > 0 && !n.Broker {
		return nil, fmt.Errorf("node %d is not a broker, so it cannot add listener %s", n.NodeID, out[0].Name)
	}
	return out, err
}

func protocolChanged(listener string) error {
	//lint:ignore ST1005 this begins with Kafka's text
	return fmt.Errorf("Security protocol cannot be updated for existing listener %s; add a listener with another name",
		listener)
}

func addressChanged(l Listener) error {
	return fmt.Errorf("the address of listener %s cannot change dynamically; keep host %q and port %d, and add a "+
		"listener with another name", l.Name, l.Host, l.Port)
}

// storedListener returns a listener as the metadata log defines it.
func (n *Node) storedListener(name string) (l Listener, p Protocol, ok bool) {
	var stored []Entry
	for _, e := range n.dynamic.own {
		if e.Name == listenersKey || e.Name == protocolMapKey {
			stored = append(stored, Entry{e.Name, e.Value})
		}
	}
	if len(stored) > 0 {
		if next, err := n.WithListeners(stored); err == nil {
			n = next
		}
	}
	if i := slices.IndexFunc(n.Listeners, hasListenerName(name)); i >= 0 {
		return n.Listeners[i], n.Protocol(name), true
	}
	return l, p, false
}

// TLSHost returns the host that a static or dynamic listener with TLS binds, and "" for any other listener.
func (n *Node) TLSHost(listener string) string {
	if l, p, ok := n.storedListener(listener); ok && p.TLS() {
		return l.Host
	}
	return ""
}

// HostLimitsOf returns the value of max.connections.per.ip.overrides in entries that CheckBrokerChange has accepted.
func HostLimitsOf(entries []Entry) []HostLimit {
	text, _ := lookup(entries, PerIPOverrides)
	limits, _ := parseHostLimits(text)
	return limits
}
