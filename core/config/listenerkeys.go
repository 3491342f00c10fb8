package config

import (
	"slices"
	"strings"
)

// mechanisms lists the SASL mechanisms as they are spelled in keys.
var mechanisms = []string{"plain", "scram-sha-256", "scram-sha-512", "gssapi"}

// byMechanism lists the keys that can be set for a single mechanism.
var byMechanism = []string{"connections.max.reauth.ms", "sasl.jaas.config"}

// CheckListenerKeys rejects misspelled per-listener keys, which would leave a listener less secure than intended. It
// returns the keys that refer to listeners which this node does not have.
func (n *Node) CheckListenerKeys(entries []Entry) (unused []string, err error) {
	var ownListeners, otherListeners []string
	for _, l := range slices.Concat(n.Listeners, n.Controllers) {
		ownListeners = append(ownListeners, strings.ToLower(l.Name))
	}
	if name := n.ControllersListener(); name != "" {
		ownListeners = append(ownListeners, strings.ToLower(name))
	}
	if _, given := lookup(entries, "listener.security.protocol.map"); given {
		for name := range n.protocols { // any order: the list is only searched
			otherListeners = append(otherListeners, strings.ToLower(name))
		}
	}
	for _, name := range n.controllerNames {
		otherListeners = append(otherListeners, strings.ToLower(name))
	}
	for _, e := range entries {
		rest, ok := strings.CutPrefix(strings.ToLower(e.Key), listenerPrefix)
		if !ok {
			continue
		}
		name, key := cutName(rest, ownListeners)
		if name == "" {
			if name, key = cutName(rest, otherListeners); name == "" {
				name, key = cutMisspelledName(rest, ownListeners)
			}
			if !slices.Contains(unused, e.Key) && !slices.Contains(ownListeners, name) {
				unused = append(unused, e.Key)
			}
		}
		if name == "" {
			continue
		}
		corrected := listenerPrefix + name + "." + intendedKey(key)
		_, known := Known(corrected) // the key of a plug-in may contain capital letters
		if !strings.EqualFold(corrected, e.Key) || known && corrected != e.Key {
			return nil, keyErr(e.Key, "configuration key %q applies to no listener: did you mean %q? (As an "+
				"environment variable, with ___ for - and __ for _: %s)", Legible(e.Key), corrected,
				Variable(corrected))
		}
	}
	return unused, nil
}

// normalizeSeparators replaces dashes and underscores with dots, because environment variables confuse the three.
func normalizeSeparators(name string) string {
	return strings.NewReplacer("_", ".", "-", ".").Replace(name)
}

// cutName removes the longest matching listener or mechanism name from the start of a key. It accepts any separator.
func cutName(rest string, names []string) (name, key string) {
	for _, candidate := range names {
		if candidate != "" && len(candidate) > len(name) &&
			strings.HasPrefix(normalizeSeparators(rest), normalizeSeparators(candidate)+".") {
			name, key = candidate, rest[len(candidate)+1:]
		}
	}
	return name, key
}

// cutMisspelledName removes a misspelled name from the start of a key. It accepts only one wrong letter or transposed
// letters, so that "internal" does not match "external".
func cutMisspelledName(rest string, names []string) (name, key string) {
	typed, key, _ := strings.Cut(rest, ".")
	letters := func(s string) string { return string(slices.Sorted(slices.Values([]byte(s)))) }
	for _, name := range names {
		if len(name) > 2*maxTypoDistance && (editDistance(typed, name) == 1 || letters(typed) == letters(name)) {
			return name, key
		}
	}
	return "", ""
}

// intendedKey returns the corrected spelling of the part of a key that follows the listener name. It returns key itself
// if it finds no mistake.
func intendedKey(key string) string {
	if k, _ := Known(key); k != nil && !strings.HasPrefix(key, listenerPrefix) {
		return key
	}
	mechanism, rest := cutName(key, mechanisms)
	if mechanism == "" {
		mechanism, rest = cutMisspelledName(key, mechanisms)
	}
	if mechanism != "" {
		if near := Near(rest, byMechanism); near != "" {
			return mechanism + "." + near
		}
		if k, ok := Find(NodeKeys, rest); ok && isSecurityKey(rest) { // can be set only for a whole listener
			return k.Name
		}
		return key
	}
	if near := Mistyped(key); near != "" {
		return near
	}
	return key
}

// Variable returns the name of the environment variable that sets a key.
func Variable(key string) string {
	return "KAFKA_" + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(key))
}

// isListenerOrProviderKey reports whether a key configures listeners, which validate its value when they open. It also
// returns true for the keys of config providers, because only the runtime reads them.
func isListenerOrProviderKey(name string) bool {
	_, ok := mechanismKey(name)
	return ok || strings.HasPrefix(name, listenerPrefix) || isProviderKey(name)
}

// mechanismKey returns the definition of a key that configures one mechanism on all listeners, such as
// plain.sasl.jaas.config.
func mechanismKey(name string) (*Key, bool) {
	mechanism, rest, _ := strings.Cut(name, ".")
	if !slices.Contains(mechanisms, mechanism) || !slices.Contains(byMechanism, rest) {
		return nil, false
	}
	k, _ := Find(NodeKeys, rest)
	own := *k
	own.Name, own.Default = name, ""
	return &own, true
}
