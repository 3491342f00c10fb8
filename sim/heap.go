package sim

import (
	"odradek/core/contract"
	"odradek/sim/clock"
)

// Time is virtual time in nanoseconds since the world began.
type Time = clock.Time

// Units of Time.
const (
	Microsecond = clock.Microsecond
	Millisecond = clock.Millisecond
	Second      = clock.Second
)

// kind says what happens and which fields of an event count.
type kind uint8

// The events of a world. who is a node where nothing else is said; life is the process for which the event is meant.
const (
	evStart       kind = iota + 1 // life: of the node, before the process
	evCore                        // life, core: an event reaches the core
	evTimer                       // life: the core's deadline
	evWrite                       // life: the write stage takes what is queued
	evSyncBegin                   // life
	evSyncStep                    // life
	evSyncEnd                     // life
	evStore                       // life: the next Store
	evJob                         // life, n: a Locate or Load is read
	evClean                       // life: a compaction goes on
	evArrive                      // who: connection, n: side
	evConnect                     // who: connection: it reaches the node
	evAnswered                    // who: connection: the client learns that it is accepted or refused
	evLearn                       // who: connection, n: side: it learns of a reset
	evWake                        // who: an ActorID
	evFault                       // n: faultKind
	evPhase                       // n: phase that begins
	evClog                        // who: connection, n: Time until which it delivers nothing
	evMend                        // n: what of the node's ailments ends
	evFetchDue                    // who: connection, n: correlation, life: it must be answered by now
	evUnmute                      // who: connection, life: its throttle is over
	evRoom                        // life: the process is to be told of its room
	evTopUp                       // faults are counted
	evAim                         // who, n: nodes: an aimed blow falls at the first
	evReplay                      // n: a fault of the edit, by its place
	evPeer                        // life, n: a lane to another node, by its place: something may be due
	evRoll                        // a restart of several
	evQuiet                       // what must be at rest when no client is left is looked at
	evHealed                      // what must come to pass after faults is looked at
	evSettled                     // network and disk become what the seed has drawn
	evDeposed                     // a leader stays cut off, or comes back
	evVoters                      // who: an operator of the voters; n: what for
	evInstall                     // n: an Install, by its place
	evNewSessions                 // followers of released leaders begin new fetch sessions
	evSwap                        // life: the next step of a compacted file to its place
	evHandover                    // life: the next step of a copy that takes over from its log
	evCutShort                    // life: the process ends between two of them
	evWatch                       // running processes are looked at
)

// event is one entry of the heap.
type event struct {
	at   Time
	seq  uint64
	n    uint64
	core *contract.Event
	who  int32
	life uint32
	kind kind
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

// heap orders events by time, then by the order in which they were made. It has four children to a node: shallower than two, and what is compared lies
// side by side.
type heap struct{ entries []event }

func (h *heap) push(e event) {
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

func (h *heap) pop() (event, bool) {
	n := len(h.entries)
	if n == 0 {
		return event{}, false
	}
	first := h.entries[0]
	e := h.entries[n-1]
	h.entries[n-1] = event{}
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
