package config

import "strings"

// ListenerPrefix returns the prefix of the keys that configure one listener.
func ListenerPrefix(listener string) string {
	return listenerPrefix + strings.ToLower(listener) + "."
}

// perListenerKey returns the key that listener.name.NAME.KEY or listener.name.NAME.MECHANISM.KEY overrides, or nil if
// the name has no effect.
func perListenerKey(name string) *Key {
	rest, ok := strings.CutPrefix(name, listenerPrefix)
	if !ok {
		return nil
	}
	for rest != "" {
		if k, ok := Find(NodeKeys, rest); ok && (strings.HasPrefix(rest, "ssl.") || strings.HasPrefix(rest, "sasl.") || rest == "connections.max.reauth.ms") {
			own := *k
			own.Name, own.Default = name, ""
			return &own
		}
		_, rest, _ = strings.Cut(rest, ".")
	}
	return nil
}
