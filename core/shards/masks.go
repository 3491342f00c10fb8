package shards

import "odradek/core/mask"

// Masks are the rules for what a recording holds of coordinators.
func Masks(m *mask.Masks) []mask.Rule {
	var rules []mask.Rule
	for _, kind := range kinds {
		if kind.masks != nil {
			rules = append(rules, kind.masks(m)...)
		}
	}
	return append(rules, mask.Of(func(r *aclRules) { *r = aclRules{} })) // made again of the image
}

// Tables are those that a Host points to.
func Tables() (tables []any) {
	for _, kind := range kinds {
		tables = append(tables, kind)
	}
	return tables
}

// Examples has a value of each kind of machine, and of the continuation of their calls.
func Examples() (machines []any) {
	for _, kind := range kinds {
		machines = append(machines, kind.example)
	}
	return append(machines, &groupCall{})
}
