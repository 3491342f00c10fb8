package config

import (
	"fmt"
	"slices"
	"strings"
)

// ListenerSpec is everything that configures one listener.
type ListenerSpec struct {
	Listener
	Bound    bool // false if the node only connects to this listener of other nodes
	Protocol Protocol
	// Stored are the dynamic properties that apply to the listener. References to providers are not resolved.
	Stored []Entry
}

// ListenerSpec returns the configuration of a listener under the stored entries.
func (n *Node) ListenerSpec(name string, stored []Entry) ListenerSpec {
	s := ListenerSpec{Listener: Listener{Name: name}, Protocol: n.Protocol(name)}
	all := slices.Concat(n.Listeners, n.Controllers)
	if i := slices.IndexFunc(all, hasListenerName(name)); i >= 0 {
		s.Listener, s.Bound = all[i], true
	}
	for _, e := range stored {
		if s.Owns(e.Key) || strings.HasPrefix(e.Key, "ssl.") && s.Protocol.TLS() ||
			strings.HasPrefix(e.Key, "sasl.") && s.Protocol.SASL() {
			s.Stored = append(s.Stored, e)
		}
	}
	slices.SortFunc(s.Stored, func(a, b Entry) int { return strings.Compare(a.Key, b.Key) })
	return s
}

// Owns reports whether a property has the prefix of this listener.
func (s *ListenerSpec) Owns(key string) bool { return strings.HasPrefix(key, ListenerPrefix(s.Name)) }

// Equal reports whether two specs are the same.
func (s *ListenerSpec) Equal(other *ListenerSpec) bool {
	return s.Listener == other.Listener && s.Protocol == other.Protocol && slices.Equal(s.Stored, other.Stored)
}

// CheckUpdate rejects what cannot change while the listener is open: everything but its keystore and truststore.
// static is the node's own configuration.
func (s *ListenerSpec) CheckUpdate(next *ListenerSpec, static []Entry) error {
	if s.Listener != next.Listener {
		return addressChanged(s.Listener)
	}
	if s.Protocol != next.Protocol {
		return protocolChanged(s.Name)
	}
	before, after := slices.Concat(static, s.Stored), slices.Concat(static, next.Stored)
	for _, e := range slices.Concat(s.Stored, next.Stored) {
		key := strings.TrimPrefix(e.Key, ListenerPrefix(s.Name))
		if !IsStoreKey(key) && s.value(before, key) != s.value(after, key) {
			//lint:ignore ST1005 this begins with Kafka's text
			return fmt.Errorf("Configs cannot be updated dynamically for existing listener %s: only its keystore and "+
				"truststore can change, not %s; add a new listener, or change the configuration file and restart "+
				"the broker", s.Name, e.Key)
		}
	}
	return nil
}

// value returns the value of a property for this listener. An unset property differs from every set one.
func (s *ListenerSpec) value(entries []Entry, key string) Entry {
	for _, name := range []string{ListenerPrefix(s.Name) + key, key} {
		if value, ok := lookup(entries, name); ok {
			return Entry{key, trim(value)}
		}
	}
	return Entry{}
}

// AllowsCertificateChanges returns ssl.allow.dn.changes and ssl.allow.san.changes for a listener.
func (s *ListenerSpec) AllowsCertificateChanges(static []Entry) (subject, altNames bool) {
	return strings.EqualFold(s.value(static, "ssl.allow.dn.changes").Value, "true"),
		strings.EqualFold(s.value(static, "ssl.allow.san.changes").Value, "true")
}
