package config

import (
	"slices"

	"odradek/core/base/mask"
)

const superUsersKey = "super.users"

// Secret reports whether the value of a property may be a password. Unknown properties count as secret.
func Secret(name string) bool {
	if _, ok := Find(TopicKeys, name); ok {
		return false
	}
	if _, ok := Find(groupKeys, name); ok || slices.Contains([]string{"metrics", "interval.ms", "match"}, name) {
		return false
	}
	return Shown(name).Type == Password
}

// MaskValue returns the value to record for a node property.
func MaskValue(m *mask.Masks, key, value string) string {
	switch {
	case key == superUsersKey:
		return m.User(value)
	case value != "" && Shown(key).Type == Password:
		return Hidden
	}
	return value
}

// Masks returns the rules that mask a configuration in a recording.
func Masks(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(d *Delegation) { *d = *d.Masked() }),
		mask.Of(func(n *Node) { n.SuperUsers = m.User(n.SuperUsers) }),
		mask.Of(func(e *Entry) { e.Value = MaskValue(m, e.Key, e.Value) }),
	}
}

// Masked returns a copy of d with a well-known placeholder as its key.
func (d *Delegation) Masked() *Delegation {
	masked, key := *d, Hidden
	masked.key, masked.alternate = &key, nil
	return &masked
}

// Tables returns the static key tables that configurations point to.
func Tables() []any { return []any{NodeKeys, TopicKeys} }
