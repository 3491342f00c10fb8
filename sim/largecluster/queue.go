package largecluster

import "odradek/core/contract"

// Spans of simulated time.
const (
	millisecond contract.Instant = 1_000_000
	second                       = 1000 * millisecond

	networkDelay = millisecond / 4 // one way
	diskDelay    = millisecond     // of every disk operation
)

// event is an action at a simulated time. Events of the same time run in the order of scheduling.
type event struct {
	at  contract.Instant
	seq uint64
	do  func()
}

func (e *event) before(other *event) bool {
	return e.at < other.at || e.at == other.at && e.seq < other.seq
}

// queue is the simulated clock and a binary heap of the pending events.
type queue struct {
	now    contract.Instant
	seq    uint64
	events []event
}

func (q *queue) after(delay contract.Instant, do func()) {
	q.seq++
	h := append(q.events, event{q.now + delay, q.seq, do})
	for i := len(h) - 1; i > 0 && h[i].before(&h[(i-1)/2]); i = (i - 1) / 2 {
		h[i], h[(i-1)/2] = h[(i-1)/2], h[i]
	}
	q.events = h
}

// runNext runs the next event that is due by until. If there is none, it sets the clock to until
// and returns false.
func (q *queue) runNext(until contract.Instant) bool {
	h := q.events
	if len(h) == 0 || h[0].at > until {
		q.now = until
		return false
	}
	next, last := h[0], len(h)-1
	h[0], h[last] = h[last], event{}
	h = h[:last]
	for i, child := 0, 1; child < last; i, child = child, 2*child+1 {
		if child+1 < last && h[child+1].before(&h[child]) {
			child++
		}
		if !h[child].before(&h[i]) {
			break
		}
		h[i], h[child] = h[child], h[i]
	}
	q.events, q.now = h, next.at
	next.do()
	return true
}
