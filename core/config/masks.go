package config

import (
	"slices"

	"odradek/core/mask"
)

const superUsersKey = "super.users"

// Secret reports whether the value of a config of anything may be a password: also where nobody knows
// the key.
func Secret(name string) bool {
	if _, ok := Find(TopicKeys, name); ok {
		return false
	}
	if _, ok := Find(groupKeys, name); ok || slices.Contains([]string{"metrics", "interval.ms", "match"}, name) {
		return false
	}
	return Shown(name).Type == Password
}

// MaskValue stands for the value of a key that a node was given.
func MaskValue(m *mask.Masks, key, value string) string {
	switch {
	case key == superUsersKey:
		return m.User(value)
	case value != "" && Shown(key).Type == Password:
		return Hidden
	}
	return value
}

// Masks are the rules for what a recording holds of a configuration.
func Masks(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(d *Delegation) { *d = *d.Masked() }),
		mask.Of(func(n *Node) { n.SuperUsers = m.User(n.SuperUsers) }),
		mask.Of(func(e *Entry) { e.Value = MaskValue(m, e.Key, e.Value) }),
	}
}

// Masked is d with a key that everybody knows.
func (d *Delegation) Masked() *Delegation {
	masked, key := *d, Hidden
	masked.key = &key
	return &masked
}

// Tables are those that configurations point to.
func Tables() []any { return []any{NodeKeys, TopicKeys} }
