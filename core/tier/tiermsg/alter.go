// Package tiermsg defines the requests that Odradek adds to Kafka's protocol for tiered storage and backup.
package tiermsg

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// AlterTierRequest asks the active controller to change the metadata of tiered storage and backup. Only brokers send
// it. Every part is optional and idempotent, and the response leaves once the changes are committed. The first request
// of a cluster finalizes tier.Feature and generates the store ID.
type AlterTierRequest struct {
	Version     int16
	BrokerID    record.NodeID
	BrokerEpoch int64

	// Pointers are accepted only from the partition's leader, in its current leader epoch, with the next sequence.
	Pointers []Proposal

	Token   record.UUID // becomes the newest owner token, unless it is zero or already known
	Claimed bool        // sets tier.Store.Claimed
	// Verify makes the controller commit a record even if nothing changes, so that the response's Tokens are current.
	Verify  bool
	Dropped []record.UUID // topics whose tombstones are to be removed

	Step Step
	// Oldest, if SetOldest, becomes tier.Backup.Oldest. The controller ignores it unless Backup.Number is OldestAt and
	// Backup.Phase is not Writing, because a point that was started later may exist by now.
	SetOldest        bool
	Oldest, OldestAt int64

	// After, unless it is zero, makes the controller ignore Token if the newest token is another one.
	After record.UUID
	// Claim makes Token the store's Claim. With Fresh, the store is empty, and all earlier tokens become invalid.
	Claim, Fresh bool
	// Review, unless it is zero, starts a review with Scope.
	Review uint64
	Scope  tier.Scope
	// Keys, if SetKeys, become tier.Store.Keys.
	SetKeys bool
	Keys    []uint64

	// Ahead is the highest point number in the store. If the metadata has not reached it, the histories have forked.
	Ahead   int64
	Damaged int64 // raises tier.Backup.Damaged
	Tick    tier.Tick
}

// Proposal is a partition's next pointer.
type Proposal struct {
	Stream      stream.ID
	LeaderEpoch record.Epoch
	Pointer     tier.Pointer
	// Extends is set if the pointer ends beyond the leader's log. The controller then starts a leader epoch above
	// Pointer.LastEpoch, in which all replicas restart at the tier end.
	Extends bool
}

// StepKind specifies what a Step does to a restore point.
type StepKind uint8

// The kinds of Step. The controller ignores a step that does not fit the point's number and phase.
const (
	NoStep StepKind = iota
	// Begin starts the point Number, which is one above the last, and replaces any point in progress.
	Begin
	// Report indicates that the broker has finished Phase. For tier.Packing, Pack is what it has uploaded.
	Report
	// Finish indicates, in the phase tier.Writing, that the point is stored.
	Finish
	// Abandon ends the point in any phase.
	Abandon
)

// Step advances the restore point Number.
type Step struct {
	Kind    StepKind
	Number  int64
	Phase   tier.Phase // Report
	Pack    tier.Pack  // Report
	Partial bool       // Finish
}

// AlterTierResponse is the response to an AlterTierRequest.
type AlterTierResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string
	Results   []errcode.Code // one for each proposal
	Tokens    []record.UUID  // tier.Store.Tokens after the request
}
