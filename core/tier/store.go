package tier

import "odradek/core/record"

// MaxTokens is how many owner tokens the metadata keeps. A delayed write may put an earlier one back into the store.
const MaxTokens = 16

// Store is what the metadata log says about the cluster's part of the object store. The zero value means that the
// cluster has never used one.
type Store struct {
	ID      record.UUID   // drawn by the controller when it finalizes Feature
	Tokens  []record.UUID // the latest owner tokens, oldest first
	Claimed bool          // the owner object has been written, so its absence is an error
}

// Tombstone stands for a deleted topic until the store has none of its objects.
type Tombstone struct {
	Topic record.UUID
	Point int64 // Backup.Number at the deletion: this point and earlier ones may need the objects
}
