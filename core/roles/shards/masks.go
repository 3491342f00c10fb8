package shards

import "odradek/core/base/mask"

// Masks returns the rules that mask the coordinators' state in a recording.
func Masks(m *mask.Masks) []mask.Rule {
	var rules []mask.Rule
	for _, kind := range kinds {
		if kind.masks != nil {
			rules = append(rules, kind.masks(m)...)
		}
	}
	return append(rules, mask.Of(func(r *aclRules) { *r = aclRules{} })) // rebuilt from the metadata image
}

// Tables returns the static tables that a Host points to.
func Tables() (tables []any) {
	for _, kind := range kinds {
		tables = append(tables, kind)
	}
	return tables
}

// Examples returns a value of each coordinator type, and of the continuation of their requests.
func Examples() (machines []any) {
	for _, kind := range kinds {
		machines = append(machines, kind.example)
	}
	return append(machines, &groupCall{})
}
