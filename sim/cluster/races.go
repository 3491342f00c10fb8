package cluster

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// races is what is remembered of one process for them.
type races struct {
	Commits   map[string]string // the group of the last TxnOffsetCommit, by transactional id
	Questions []Question
	Lost      map[stream.ID]LostLead
	Requests  map[RequestID]ClientAt // that it has not answered yet as a coordinator
}

// Question is under way to a transaction's coordinator: whether the transaction is open in a partition.
type Question struct {
	Call       contract.CallID
	At         Place
	Group      string // whose offsets it is asked for; "": for records
	Generation int32
}

// LostLead is a partition of a coordinator's topic that a process has ceased to lead.
type LostLead struct {
	At    Time
	Taken bool // another node has led it since
}

type RequestID struct {
	Conn        contract.ConnID
	Correlation int32
}

// ClientAt is a client of the coordinators of one partition.
type ClientAt struct {
	Name string
	ID   stream.ID
}
