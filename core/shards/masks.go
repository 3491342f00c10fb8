package shards

import (
	"odradek/core/group"
	"odradek/core/mask"
	"odradek/core/txn"
)

// Masks are the rules for what a recording holds of coordinators.
func Masks(m *mask.Masks) []mask.Rule {
	return append(group.Masks(m), mask.Of(func(r *aclRules) { *r = aclRules{} })) // made again of the image
}

// Tables are those that a Host points to.
func Tables() []any { return []any{&groupCoordinators, &transactionCoordinators} }

// Examples has a value of each kind of machine.
func Examples() []any { return []any{&group.Shard{}, &txn.Shard{}} }
