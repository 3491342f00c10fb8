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
// returns the keys of listeners that this node does not have as idle.
func (n *Node) CheckListenerKeys(entries []Entry) (idle []string, err error) {
	var here, named []string
	for _, l := range slices.Concat(n.Listeners, n.Controllers) {
		here = append(here, strings.ToLower(l.Name))
	}
	if name := n.ControllersListener(); name != "" {
		here = append(here, strings.ToLower(name))
	}
	if _, given := lookup(entries, "listener.security.protocol.map"); given {
		for name := range n.protocols { // any order: the list is only searched
			named = append(named, strings.ToLower(name))
		}
	}
	for _, name := range n.controllerNames {
		named = append(named, strings.ToLower(name))
	}
	for _, e := range entries {
		rest, ok := strings.CutPrefix(strings.ToLower(e.Key), listenerPrefix)
		if !ok {
			continue
		}
		name, key := cutName(rest, here)
		if name == "" {
			if name, key = cutName(rest, named); name == "" {
				name, key = cutSegment(rest, here)
			}
			if !slices.Contains(idle, e.Key) && !slices.Contains(here, name) {
				idle = append(idle, e.Key)
			}
		}
		if name == "" {
			continue
		}
		right := listenerPrefix + name + "." + intendedKey(key)
		_, acts := Known(right) // the key of a plug-in may contain capital letters
		if !strings.EqualFold(right, e.Key) || acts && right != e.Key {
			return nil, wrong(e.Key, "configuration key %q applies to no listener: did you mean %q? (As an "+
				"environment variable, with ___ for - and __ for _: %s)", Legible(e.Key), right, Variable(right))
		}
	}
	return idle, nil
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

// cutSegment removes a misspelled name from the start of a key. It accepts only one wrong letter or transposed letters,
// so that "internal" does not match "external".
func cutSegment(rest string, names []string) (name, key string) {
	typed, key, _ := strings.Cut(rest, ".")
	letters := func(s string) string { return string(slices.Sorted(slices.Values([]byte(s)))) }
	for _, name := range names {
		if len(name) > 2*typo && (edits(typed, name) == 1 || letters(typed) == letters(name)) {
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
		mechanism, rest = cutSegment(key, mechanisms)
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

// ofListeners reports whether a key configures listeners, which validate its value when they open. The keys of config
// providers also count, because only the host reads them.
func ofListeners(name string) bool {
	_, ok := ofMechanism(name)
	return ok || strings.HasPrefix(name, listenerPrefix) || isProviderKey(name)
}

// ofMechanism returns the key if name configures one mechanism on all listeners, such as plain.sasl.jaas.config.
func ofMechanism(name string) (*Key, bool) {
	mechanism, rest, _ := strings.Cut(name, ".")
	if !slices.Contains(mechanisms, mechanism) || !slices.Contains(byMechanism, rest) {
		return nil, false
	}
	k, _ := Find(NodeKeys, rest)
	own := *k
	own.Name, own.Default = name, ""
	return &own, true
}
