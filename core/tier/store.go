package tier

import (
	"slices"

	"odradek/core/record"
)

// MaxTokens is how many owner tokens the metadata keeps. A delayed write may put an earlier one back into the store.
const MaxTokens = 16

// Store is what the metadata log says about the cluster's part of the object store. The zero value means that the
// cluster has never used one.
type Store struct {
	ID      record.UUID   // drawn by the controller when it finalizes Feature
	Tokens  []record.UUID // the latest owner tokens, oldest first
	Claimed bool          // the owner object has been written, so its absence is an error

	Claim record.UUID // the token of the latest odradek tier claim
	// Review changes whenever the store may differ from the metadata. Each partition is then audited before it uses
	// the store again, and no restore point builds on an earlier pack.
	Review uint64
	Scope  Scope    // of that review
	Keys   []uint64 // the IDs of the store coordinator's encryption keys
}

// Scope is a set of flags that widen a review.
type Scope uint8

// The flags of a Scope.
const (
	// ByClaim: the operator has asked for the review, so objects whose key is not configured count as lost.
	ByClaim Scope = 1 << iota
	// Extends: objects that continue a log beyond its local end become part of it.
	Extends
	// Rekeyed: an encryption key was removed, so the audit checks that it can decrypt each object.
	Rekeyed
	// Behind: the metadata may be older than the store, so unknown objects may belong to another history.
	Behind
)

// Tombstone stands for a deleted topic until the store has none of its objects.
type Tombstone struct {
	Topic record.UUID
	Point int64 // Backup.Number at the deletion: this point and earlier ones may need the objects
}

// Newest returns the newest owner token, which is zero if there is none.
func (s *Store) Newest() record.UUID {
	if len(s.Tokens) == 0 {
		return record.UUID{}
	}
	return s.Tokens[len(s.Tokens)-1]
}

// Has reports whether a token is one of the latest.
func (s *Store) Has(token record.UUID) bool { return slices.Contains(s.Tokens, token) }
