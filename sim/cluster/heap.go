package cluster

import "odradek/core/contract"

// Kind says what happens and which fields of an event count.
type Kind uint8

// The events of a world. who is a node where nothing else is said; life is the process for which the event is meant.
const (
	EvStart     Kind = iota + 1 // life: of the node, before the process
	EvCore                      // life, core: an event reaches the core
	EvTimer                     // life: the core's deadline
	EvWrite                     // life: the write stage takes what is queued
	EvSyncBegin                 // life
	EvSyncStep                  // life
	EvSyncEnd                   // life
	EvStore                     // life: the next Store
	EvJob                       // life, n: a Locate or Load is read
	EvClean                     // life: a compaction goes on
	EvArrive                    // who: connection, n: side
	EvConnect                   // who: connection: it reaches the node
	EvAnswered                  // who: connection: the client learns that it is accepted or refused
	EvLearn                     // who: connection, n: side: it learns of a reset
	EvWake                      // who: an ActorID
	EvFault                     // n: faultKind
	EvPhase                     // n: phase that begins
	EvClog                      // who: connection, n: Time until which it delivers nothing
	EvMend                      // n: what of the node's ailments ends
	EvFetchDue                  // who: connection, n: correlation, life: it must be answered by now
	EvUnmute                    // who: connection, life: its throttle is over
	EvRoom                      // life: the process is to be told of its room
	EvTopUp                     // faults are counted
	EvAim                       // who, n: nodes: an aimed blow falls at the first
	EvReplay                    // n: a fault of the edit, by its place
	EvPeer                      // life, n: a lane to another node, by its place: something may be due
	EvRoll                      // a restart of several
	EvQuiet                     // what must be at rest when no client is left is looked at
	EvHealed                    // what must come to pass after faults is looked at
	EvSettled                   // network and disk become what the seed has drawn
	EvDeposed                   // a leader stays cut off, or comes back
	EvVoters                    // who: an operator of the voters; n: what for
	EvInstall                   // n: an Install, by its place
	EvSwap                      // life: the next step of a compacted file to its place
	EvHandover                  // life: the next step of a copy that takes over from its log
	EvCutShort                  // life: the process ends between two of them
	EvWatch                     // running processes are looked at
	EvObject                    // life, n: a job on the object store continues
	EvCommit                    // life: the next step of the commit stage
	EvTail                      // life: the next step of the tail stage
	EvAgeTails                  // life
	EvTask                      // life: a maintenance task runs
	EvPrefetch                  // life: the next fetch of a sequential reader is verified
)

// Event is one entry of the heap.
type Event struct {
	At   Time
	seq  uint64
	N    uint64
	Core *contract.Event
	Who  int32
	Life uint32
	Kind Kind
}

func (e *Event) before(o *Event) bool { return e.At < o.At || e.At == o.At && e.seq < o.seq }

// heap orders events by time, then by the order in which they were made. It has four children to a node:
// shallower than two, and what is compared lies
// side by side.
type heap struct{ entries []Event }

func (h *heap) Push(e Event) {
	h.entries = append(h.entries, e)
	i := len(h.entries) - 1
	for i > 0 {
		up := (i - 1) / 4
		if !e.before(&h.entries[up]) {
			break
		}
		h.entries[i] = h.entries[up]
		i = up
	}
	h.entries[i] = e
}

// NextAt returns the time of the earliest event. An empty heap is due at once, so that its run fails.
func (h *heap) NextAt() Time {
	if len(h.entries) == 0 {
		return 0
	}
	return h.entries[0].At
}

func (h *heap) Pop() (Event, bool) {
	n := len(h.entries)
	if n == 0 {
		return Event{}, false
	}
	first := h.entries[0]
	e := h.entries[n-1]
	h.entries[n-1] = Event{}
	h.entries = h.entries[:n-1]
	if n--; n == 0 {
		return first, true
	}
	i := 0
	for {
		child := 4*i + 1
		if child >= n {
			break
		}
		least := child
		for c := child + 1; c < min(child+4, n); c++ {
			if h.entries[c].before(&h.entries[least]) {
				least = c
			}
		}
		if !h.entries[least].before(&e) {
			break
		}
		h.entries[i] = h.entries[least]
		i = least
	}
	h.entries[i] = e
	return first, true
}
