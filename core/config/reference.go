package config

import "slices"

// GroupKeys returns the properties of a single group.
func GroupKeys() []Key { return slices.Clone(groupKeys) }

// IgnoredKeys returns the broker properties of Kafka that a node accepts and ignores, sorted by name.
func IgnoredKeys() []string {
	var out []string
	for name := range inertKeys { // any order: sorted below
		if _, acts := Known(name); !acts {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// KafkaDefault returns the default of a broker property in Apache Kafka. If Kafka derives the value from a property
// with a coarser unit, the result is converted. ok is false if Kafka does not list the property.
func KafkaDefault(name string) (value string, ok bool) {
	k, ok := inertKeys[name]
	from, derived := computed[name]
	if !derived {
		return k.Default, ok
	}
	i := slices.IndexFunc(coarser[name], func(s Synonym) bool { return s.Name == from })
	source := coarser[name][i]
	source.Value = inertKeys[from].Default
	return source.acting(), true
}

// BrokerKeyOf returns the broker property that supplies the default of a topic property or a group property.
func BrokerKeyOf(name string) (string, bool) {
	if k, ok := Find(groupKeys, name); ok && k.inheritsFromBroker() {
		return brokerKeyFor("", name), true
	}
	return synonymOf(name)
}

// RemovalNote returns what replaces a property that Kafka 4 removed, or "" if name is not such a property.
func RemovalNote(name string) string { return removalReason(name) }

// AllNodeSettings is NodeSettings plus the Internal keys that are not set, except those that exist only for tests.
func AllNodeSettings(node *Node) []Setting {
	listed := NodeSettings(node)
	var out []Setting
	for i := range NodeKeys {
		k := &NodeKeys[i]
		switch {
		case len(listed) > 0 && listed[0].Key == k:
			out, listed = append(out, listed[0]), listed[1:]
		case !k.TestOnly():
			out = append(out, node.setting(k))
		}
	}
	return append(out, listed...)
}

// TestOnly reports whether a key exists only for Odradek's own tests.
func (k *Key) TestOnly() bool { return inList([]string{"internal."}, k.Name) }
