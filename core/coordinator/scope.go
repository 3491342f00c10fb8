package coordinator

import "github.com/cespare/xxhash/v2"

// ScopeOf returns the scope for the writes and replies of a group or transactional ID. It depends only on the name, so
// it outlives the group: a request for a group that was just deleted must wait until the deletion is committed. A hash
// collision only causes unnecessary waiting.
func ScopeOf(name string) uint64 {
	scope := xxhash.Sum64String(name)
	if scope == NoWait || scope == AllScopes {
		return 1
	}
	return scope
}
