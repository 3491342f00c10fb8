package config

import (
	"slices"
	"strings"
)

// mechanisms are the names of those that a listener may have, as keys have them.
var mechanisms = []string{"plain", "scram-sha-256", "scram-sha-512", "gssapi"}

// byMechanism are the keys that a single mechanism may have.
var byMechanism = []string{"connections.max.reauth.ms", "sasl.jaas.config"}

// CheckListenerKeys refuses keys of single listeners that are mistyped: their listener would be
// less protected than its owner thinks. idle are those of listeners that this node has not.
func (n *Node) CheckListenerKeys(entries []Entry) (idle []string, err error) {
	var here, named []string
	for _, l := range slices.Concat(n.Listeners, n.Controllers) {
		here = append(here, strings.ToLower(l.Name))
	}
	if name := n.ControllersListener(); name != "" {
		here = append(here, strings.ToLower(name))
	}
	if _, given := lookup(entries, "listener.security.protocol.map"); given {
		for name := range n.protocols { // any order: they are looked through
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
		right := listenerPrefix + name + "." + meant(key)
		_, acts := Known(right) // a plug-in's own key may have capital letters
		if !strings.EqualFold(right, e.Key) || acts && right != e.Key {
			return nil, wrong(e.Key, "configuration key %q applies to no listener: did you mean %q? (As an "+
				"environment variable, with ___ for - and __ for _: %s)", Legible(e.Key), right, Variable(right))
		}
	}
	return idle, nil
}

// plainly writes a name as it is read where dots, dashes and underscores are mixed up, as in
// variables.
func plainly(name string) string { return strings.NewReplacer("_", ".", "-", ".").Replace(name) }

// cutName takes the name of a listener, or of a mechanism, from the beginning of a key, however its
// parts are joined. Of several the longest.
func cutName(rest string, names []string) (name, key string) {
	for _, candidate := range names {
		if candidate != "" && len(candidate) > len(name) && strings.HasPrefix(plainly(rest), plainly(candidate)+".") {
			name, key = candidate, rest[len(candidate)+1:]
		}
	}
	return name, key
}

// cutSegment takes a name that is mistyped: one letter is wrong, or two have changed places.
// Internal is not external.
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

// meant is the key that is probably meant by what stands behind a listener's name; itself, if
// nothing is wrong with it.
func meant(key string) string {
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
		if k, ok := Find(NodeKeys, rest); ok && guards(rest) { // of a whole listener alone
			return k.Name
		}
		return key
	}
	if near := Mistyped(key); near != "" {
		return near
	}
	return key
}

// Variable is the variable of the environment that gives a key.
func Variable(key string) string {
	return "KAFKA_" + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(key))
}

// ofListeners reports whether a key acts on listeners, which look at its value when they are
// opened. The keys of config providers also count: only the host reads them.
func ofListeners(name string) bool {
	_, ok := ofMechanism(name)
	return ok || strings.HasPrefix(name, listenerPrefix) || isProviderKey(name)
}

// ofMechanism reports whether a key is one that holds for a mechanism at every listener, such as
// plain.sasl.jaas.config.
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
