package runtime

import (
	"slices"
	"sync"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
)

const (
	// turnEvents is how many events are stepped before their effects are handed over: enough to share a write, few enough that the first of them does not
	// wait long.
	turnEvents = 64
	// turnsMax is how many turns one goroutine attends for. Then another one goes on: whoever brought an event has work of its own, a sync round to run or
	// a connection to read, which must not wait for as long as others keep the mailbox filled.
	turnsMax = 16
	// laneKept is the capacity that an empty lane keeps.
	laneKept = 4096
	// timeoutPatience is how long a Timeout waits behind a backlog of requests. Timers send the node's heartbeats.
	timeoutPatience = 100 * time.Millisecond
)

// mailbox holds the events that wait for their Step, in three lanes. Completions go first, so that work under way is
// finished before new work begins. Heartbeats, the quorum and replication go before clients. Its length is bounded by
// what is in flight: connections hold at most 64 requests each, the disk one completion per effect.
//
// Whoever finds it unattended attends it: the goroutine that brings an event runs turns until the mailbox is empty, or turnsMax of them. One attends at
// a time, so there is one order of Steps and no goroutine of its own is needed (flat combining).
type mailbox struct {
	turn func([]contract.Event) // steps events, which are its own until it returns; called by whoever attends

	mu       sync.Mutex
	batch    []contract.Event // what the attendant has taken
	urgent   lane
	cluster  lane
	ordinary lane
	backlog  time.Time // since when ordinary has exceeded a turn without a Timeout overtaking it; zero if it does not
	attended bool
	closed   bool
	idle     sync.Cond // signalled when nobody attends any more
}

func (m *mailbox) init(turn func([]contract.Event)) {
	m.turn = turn
	m.idle.L = &m.mu
}

// submit adds events and has them stepped, here or by whoever attends already. It reports false when the mailbox is closed.
func (m *mailbox) submit(events []contract.Event) bool {
	taken, attend := m.put(events)
	if attend {
		m.attend()
	}
	return taken
}

// put adds events and reports whether the caller must attend.
func (m *mailbox) put(events []contract.Event) (taken, attend bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return false, false
	}
	for i := range events {
		switch events[i].Kind {
		case contract.EvRequest:
			if sustainsCluster(events[i].Request) {
				m.cluster.push(&events[i])
			} else {
				m.ordinary.push(&events[i])
			}
		case contract.EvTimeout, contract.EvConnClosed:
			// A Timeout could expire a session whose heartbeat arrived before it, so it waits; see expediteTimeout.
			m.ordinary.push(&events[i])
		default:
			m.urgent.push(&events[i])
		}
	}
	attend = !m.attended
	m.attended = true
	return true, attend
}

// attend runs turns until nothing is left, or hands the attendance on.
func (m *mailbox) attend() {
	for range turnsMax {
		events := m.take(turnEvents)
		if len(events) == 0 {
			return
		}
		m.turn(events)
	}
	go m.attend()
}

// take returns up to n events, urgent ones first; they are the caller's until it calls again. With none left it ends the attendance and returns none: from
// then on another goroutine may be attending, so whatever belongs to the attendance is touched under mu.
func (m *mailbox) take(n int) []contract.Event {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.batch)
	m.batch = m.urgent.move(m.batch[:0], n)
	m.expediteTimeout()
	m.takeRequests(n)
	if len(m.batch) == 0 {
		m.attended = false
		m.idle.Broadcast()
	}
	return m.batch
}

// sustainsCluster reports whether a node loses its session, its leadership or its place in an ISR if a request waits.
func sustainsCluster(r *contract.Request) bool {
	if r == nil || !r.FromNode && r.Conn != contract.LoopbackConn {
		return false
	}
	switch r.Key {
	case api.Fetch, api.FetchSnapshot, api.Vote, api.BeginQuorumEpoch, api.EndQuorumEpoch, api.BrokerRegistration,
		api.BrokerHeartbeat, api.AlterPartition:
		return true
	}
	return false
}

// takeRequests fills the batch up to n events. Clients get half of the room even if the cluster could use all of it.
func (m *mailbox) takeRequests(n int) {
	room := n - len(m.batch)
	m.batch = m.cluster.move(m.batch, room-min(room/2, m.ordinary.len()))
	from := len(m.batch)
	m.batch = m.ordinary.move(m.batch, n-from)
	if m.cluster.len() == 0 {
		return
	}
	// A Timeout or the end of a connection must not overtake a request of the cluster.
	requests := slices.DeleteFunc(m.batch[from:], func(ev contract.Event) bool {
		if ev.Kind != contract.EvRequest {
			m.cluster.push(&ev)
		}
		return ev.Kind != contract.EvRequest
	})
	m.batch = m.batch[:from+len(requests)]
}

// expediteTimeout lets a Timeout overtake a lasting backlog of clients' requests.
func (m *mailbox) expediteTimeout() {
	switch l := &m.ordinary; {
	case l.len() <= turnEvents:
		m.backlog = time.Time{}
	case m.backlog.IsZero():
		m.backlog = time.Now()
	case time.Since(m.backlog) >= timeoutPatience:
		m.backlog = time.Now()
		for i := l.head; i < len(l.events); i++ {
			if l.events[i].Kind == contract.EvTimeout {
				m.cluster.push(&l.events[i])
				l.events = slices.Delete(l.events, i, i+1)
				return
			}
		}
	}
}

// close refuses further events and waits until nobody attends. What waits is stepped still.
func (m *mailbox) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	for m.attended {
		m.idle.Wait()
	}
}

// lane is a queue of events. Those before head are taken and cleared.
type lane struct {
	events []contract.Event
	head   int
}

func (l *lane) len() int { return len(l.events) - l.head }

func (l *lane) push(ev *contract.Event) {
	// Growing would copy the events anyway; with half of them taken, moving the others makes room, and each is moved only so often.
	if len(l.events) == cap(l.events) && l.head > len(l.events)/2 {
		n := copy(l.events, l.events[l.head:])
		clear(l.events[n:])
		l.events, l.head = l.events[:n], 0
	}
	l.events = append(l.events, *ev)
}

// move appends up to n events to dst and takes them out.
func (l *lane) move(dst []contract.Event, n int) []contract.Event {
	n = min(n, len(l.events)-l.head)
	from := l.events[l.head : l.head+n]
	dst = append(dst, from...)
	clear(from)
	if l.head += n; l.head == len(l.events) {
		l.events, l.head = l.events[:0], 0
		if cap(l.events) > laneKept {
			l.events = nil
		}
	}
	return dst
}
