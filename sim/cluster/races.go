package cluster

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// raceState is the state that the injector keeps for one process, to provoke race conditions between coordinators.
type raceState struct {
	Commits   map[string]string // the group of the last TxnOffsetCommit, by transactional id
	Questions []Question
	Lost      map[stream.ID]LostLead
	Requests  map[RequestID]ClientAt // coordinator requests that have no response yet
}

// Question is an in-flight verification request, which asks a transaction coordinator whether a transaction includes a
// partition.
type Question struct {
	Call       contract.CallID
	At         Place
	Group      string // the group whose offsets are being committed; "" for a produce request
	Generation int32
}

// LostLead records when a process lost the leadership of a coordinator partition.
type LostLead struct {
	At    Time
	Taken bool // another node has become its leader since
}

type RequestID struct {
	Conn        contract.ConnID
	Correlation int32
}

// ClientAt identifies a client of one coordinator partition.
type ClientAt struct {
	Name string
	ID   stream.ID
}
