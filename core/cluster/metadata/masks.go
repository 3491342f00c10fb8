package metadata

import "odradek/core/base/mask"

// Masks returns the rules that mask a Log in a recording. The function batches masks the batches of a snapshot.
func Masks(batches func([]byte) []byte) []mask.Rule {
	return []mask.Rule{mask.Of(func(w *snapshotFetch) { w.bytes = batches(w.bytes) })}
}

// Examples returns a value of each type that occurs only in continuations.
func Examples() []any { return []any{&snapshotReply{}} }
