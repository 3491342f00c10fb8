package metadata

import "odradek/core/mask"

// Masks are the rules for what a recording holds of a Log. batches masks those of a snapshot.
func Masks(batches func([]byte) []byte) []mask.Rule {
	return []mask.Rule{mask.Of(func(w *snapshotFetch) { w.bytes = batches(w.bytes) })}
}

// Examples has a value of each kind that only continuations hold.
func Examples() []any { return []any{&snapshotReply{}} }
