package cluster

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// raceState is the state that the injector keeps for one process, to provoke race conditions between coordinators.
type raceState struct {
	Commits   map[string]string // the group of the last TxnOffsetCommit, by transactional id
	Questions []VerificationRequest
	Lost      map[stream.ID]LostLeadership
	Requests  map[RequestID]CoordinatorClient // coordinator requests that have no response yet
}

// VerificationRequest is an in-flight verification request, which asks a transaction coordinator whether a transaction
// includes a partition.
type VerificationRequest struct {
	Call       contract.CallID
	At         PartitionState
	Group      string // the group whose offsets are being committed; "" for a produce request
	Generation int32
}

// LostLeadership records when a process lost the leadership of a coordinator partition.
type LostLeadership struct {
	At    Time
	Taken bool // another node has become its leader since
}

type RequestID struct {
	Conn        contract.ConnID
	Correlation int32
}

// CoordinatorClient identifies a client of one coordinator partition.
type CoordinatorClient struct {
	Name string
	ID   stream.ID
}
