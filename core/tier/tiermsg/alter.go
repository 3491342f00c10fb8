// Package tiermsg defines the requests that Odradek adds to Kafka's protocol for tiered storage and backup.
package tiermsg

import (
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// AlterTierRequest asks the active controller to change the metadata of tiered storage and backup. Only brokers send
// it. Every part is optional and idempotent, and the controller responds once the changes are committed. The first
// request of a cluster finalizes tier.Feature and generates the store ID.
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
	// If SetOldest is true, Oldest becomes tier.Backup.Oldest. The controller ignores it unless Backup.Number equals
	// OldestAt and Backup.Phase is not Writing, because a restore point that was started later may exist by now.
	SetOldest        bool
	Oldest, OldestAt int64

	// If After is not zero, the controller accepts Token only if After is still the newest token.
	After record.UUID
	// Claim stores Token in tier.Store.Claim. Fresh means that the store is empty, which invalidates all earlier
	// tokens.
	Claim, Fresh bool
	// If Review is not zero, the controller starts a review with that ID and with Scope.
	Review uint64
	Scope  tier.Scope
	// If SetKeys is true, Keys becomes tier.Store.Keys.
	SetKeys bool
	Keys    []uint64

	// Ahead is the highest restore point number in the store. If it is above the number in the metadata, the metadata
	// was restored from an earlier state.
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

// These are the kinds of Step. The controller ignores a step that does not match the restore point's number and phase.
const (
	NoStep StepKind = iota
	// Begin starts the restore point Number, which must follow the last one. It replaces any restore point in progress.
	Begin
	// Report indicates that the broker has finished Phase. For tier.Packing, Pack is what it has uploaded.
	Report
	// Finish indicates that the restore point is stored. It is valid only in the phase tier.Writing.
	Finish
	// Abandon aborts the restore point in any phase.
	Abandon
)

// Step advances the restore point Number.
type Step struct {
	Kind    StepKind
	Number  int64
	Phase   tier.Phase // only for Report
	Pack    tier.Pack  // only for Report
	Partial bool       // only for Finish
}

// AlterTierResponse is the response to an AlterTierRequest.
type AlterTierResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string
	Results   []errcode.Code // one for each proposal
	Tokens    []record.UUID  // tier.Store.Tokens after the request
}
