package cluster

import (
	"bytes"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/sim/scenario"
)

// ActiveRace returns the race that the run provokes now, or "". Shrinking removes it with the network's delays.
func (w *World) ActiveRace() scenario.Race {
	if w.Phase != PhaseSafety || w.Now < w.Opt.Settles || w.Cfg.Edit != nil && w.Cfg.Edit.CalmNet {
		return ""
	}
	return w.Opt.Race
}

// syncsNewPage reports whether a running node's segment has grown into another page since its last sync. If that sync
// fails, a rewrite of the earlier batches does not restore the page by accident.
func syncsNewPage(n *Node, path string) bool {
	if !n.Serving() || !strings.HasSuffix(path, ".log") {
		return false
	}
	pages := func(data []byte) int { return len(bytes.TrimRight(data, "\x00")) / 4096 }
	cached, _ := n.Disk.Peek(path) // a removed file has no pages
	durable, _ := n.Disk.DurableData(path)
	return pages(cached) > pages(durable)
}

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
