// Package share holds the state machines that a partition leader runs for share groups (KIP-932):
// Partition tracks the delivery of one partition's records to one group, and Sessions tracks the
// share sessions of a broker. Times are monotonic nanoseconds.
package share

import (
	"math"
	"slices"
	"sort"

	"odradek/core/base/limit"
	"odradek/core/record"
)

// State is the delivery state of a record. The values are the same as in Kafka.
type State int8

// These are the delivery states. Acquired is never persisted.
const (
	Available State = iota
	Acquired
	Acknowledged
	Archiving // the record is not written to the dead-letter topic yet
	Archived
)

func (s State) finished() bool { return s == Acknowledged || s == Archived }

// Cause is the reason why a record is archived.
type Cause uint8

// These are the causes. Causes is the number of causes.
const (
	NoCause   Cause = iota
	Rejected        // a consumer rejected the record
	Exhausted       // the record has reached the delivery limit
	Gap             // the offset has a control record or was removed by compaction
	Aborted         // the record's transaction was aborted
	Deleted         // the record is below the log start offset
	Causes
)

// String returns the cause's metric label.
func (c Cause) String() string {
	return [...]string{"none", "rejected", "delivery_limit", "gap", "aborted", "deleted"}[c]
}

// Never is the deadline of a Partition that has no lock or delay to expire.
const Never = math.MaxInt64

// Rules are the group's settings. They may differ from call to call.
type Rules struct {
	Lock          int64 // duration of an acquisition lock
	DeliveryLimit int16
	Window        int64 // the size of the in-flight window, share.partition.max.record.locks
	Unfinished    bool  // only unfinished records count against the window
	Renew         bool
	DeadLetters   bool
	Backoff       int64 // the delay before the second delivery, or 0 for no delay
	BackoffMax    int64
	Limits        limit.Scale
}

// availableAt returns when a record that was delivered count times may be delivered again. It returns 0 if there is no
// delay.
func (r *Rules) availableAt(count int16, now int64) int64 {
	if r.Backoff <= 0 || count <= 0 {
		return 0
	}
	wait := r.Backoff
	for ; count > 1 && wait < r.BackoffMax; count-- {
		wait = min(2*wait, r.BackoffMax)
	}
	return now + wait
}

// Range holds the offsets from First up to, but not including, Next.
type Range struct{ First, Next record.Offset }

// Len returns the number of offsets.
func (r Range) Len() int64 { return int64(r.Next - r.First) }

// phase is the progress of writing a state change to the share coordinator.
type phase uint8

const (
	stored phase = iota // no change is pending
	queued              // the change goes into the next write
	sent                // the change is in the write in flight
)

// status is the delivery state that all offsets of a span share.
type status struct {
	state    State
	target   State // the state once the pending change commits
	phase    phase
	cause    Cause
	count    int16
	member   string            // the member that holds an Acquired record
	deadline int64             // when the lock (if Acquired) or the delay (if Available) ends, or 0
	unit     Range             // the offsets that were first acquired together; zero if never acquired
	stamp    record.UnixMillis // the timestamp of the unit's first batch, or 0 if unknown
}

func (s *status) is(state State) bool { return s.state == state && s.phase == stored }

func (s *status) deliverable() bool { return s.is(Available) && s.deadline == 0 }

// span is a range of consecutive offsets with the same status.
type span struct {
	Range
	status
}

// Partition is the delivery state of one partition for one share group. A record is finished when it is Acknowledged or
// Archived.
//
// Invariant: the spans cover the offsets from start to end without gaps, the first span is unfinished, and no two
// finished spans are adjacent. The number of spans is therefore at most twice the number of unfinished records.
type Partition struct {
	start, end record.Offset
	spans      []span
	finished   int64       // the number of offsets in finished spans
	due        int64       // a lower bound on the deadlines of all spans
	dirty      bool        // a write is needed
	archiving  bool        // a span may be Archiving
	limits     limit.Scale // as of the last acquisition
	fragments  int         // state batches written since finished spans were last consolidated
}

// StateBatch is a range of offsets as the share coordinator stores it.
type StateBatch struct {
	Range
	State State
	Count int16
}

// New returns a partition whose start offset still has to be stored.
func New(start record.Offset) *Partition {
	return &Partition{start: start, end: start, due: Never, dirty: true}
}

// Load restores a partition from its stored state. The batches must be in ascending order.
func Load(start record.Offset, batches []StateBatch, r *Rules, now int64) *Partition {
	p := &Partition{start: start, end: start, due: Never}
	for _, b := range batches {
		if b.First = max(b.First, p.end); b.First >= b.Next {
			continue
		}
		p.extend(b.First) // offsets between batches were acquired, but their state was not stored
		s := span{b.Range, status{state: b.State, count: min(max(b.Count, 0), math.MaxInt16-1)}}
		switch {
		case s.state.finished():
			p.finished += s.Len()
		case s.state == Archiving:
			if p.archiving, s.cause = true, Rejected; s.count >= r.DeliveryLimit {
				s.cause = Exhausted
			}
		default:
			s.state, s.unit = Available, s.Range
			p.setDeadline(&s.status, r.availableAt(s.count, now))
		}
		p.spans, p.end = append(p.spans, s), s.Next
	}
	p.fragments = len(batches)
	p.compact()
	return p
}

// Start returns the share-partition start offset: every record below it is finished.
func (p *Partition) Start() record.Offset { return p.start }

// Completed returns the number of finished offsets at or above the start offset.
func (p *Partition) Completed() int64 { return p.finished }

// find returns the index of the first span that ends above an offset.
func (p *Partition) find(offset record.Offset) int {
	return sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Next > offset })
}

// extend starts to track the offsets below next. Newly tracked offsets are Available.
func (p *Partition) extend(next record.Offset) {
	if next > p.end {
		p.spans, p.end = append(p.spans, span{Range: Range{p.end, next}}), next
	}
}

// split makes an offset the first one of a span, and returns the index of that span.
func (p *Partition) split(offset record.Offset) int {
	i := p.find(offset)
	if i == len(p.spans) || p.spans[i].First >= offset {
		return i
	}
	p.spans = slices.Insert(p.spans, i, p.spans[i])
	p.spans[i].Next, p.spans[i+1].First = offset, offset
	return i + 1
}

// updateRange calls f for the spans within a range.
func (p *Partition) updateRange(r Range, f func(*status)) {
	i := p.split(r.First)
	j := p.split(r.Next)
	for k := i; k < j; k++ {
		f(&p.spans[k].status)
	}
	p.merge(i-1, j+1)
}

// merge joins adjacent spans that are equal, from index i up to j. It treats all finished spans as equal, and keeps
// their highest count and state.
func (p *Partition) merge(i, j int) {
	if i, j = max(i, 0), min(j, len(p.spans)); j-i < 2 {
		return
	}
	for k := i + 1; k < j; k++ {
		switch last, s := &p.spans[i], &p.spans[k]; {
		case last.state.finished() && s.state.finished():
			last.Next, last.state, last.count = s.Next, max(last.state, s.state), max(last.count, s.count)
		case last.deadline == s.deadline && last.status == s.status:
			last.Next = s.Next
		default:
			if i++; i < k {
				p.spans[i] = *s
			}
		}
	}
	p.spans = slices.Delete(p.spans, i+1, j)
}

// minSpanCapacity is the capacity of the spans slice up to which a partition never shrinks the slice.
const minSpanCapacity = 128

// compact merges all spans and advances the start offset.
func (p *Partition) compact() {
	p.merge(0, len(p.spans))
	if len(p.spans) > 0 && p.spans[0].state.finished() {
		p.start, p.finished = p.spans[0].Next, p.finished-p.spans[0].Len()
		p.spans = slices.Delete(p.spans, 0, 1)
	}
	if cap(p.spans) > max(minSpanCapacity, 8*len(p.spans)) {
		p.spans = append([]span(nil), p.spans...)
	}
}

func (p *Partition) setDeadline(s *status, at int64) {
	if s.deadline = at; at != 0 {
		p.due = min(p.due, at)
	}
}

// queueChange queues a state change for the next write.
func (p *Partition) queueChange(s *status, target State, cause Cause) {
	s.target, s.cause, s.phase, p.dirty = target, cause, queued, true
}

// Summary describes a Partition for operators.
type Summary struct {
	InFlight                     int64 // the number of offsets from the start offset to the highest tracked offset
	Spans                        int
	Acquired, Delayed, Archiving int64
	OldestHolder                 string            // the member that holds the start offset
	OldestStamp                  record.UnixMillis // the timestamp of the oldest record's batch, or 0 if unknown
}

// Summary counts the records in each state.
func (p *Partition) Summary() Summary {
	sum := Summary{InFlight: int64(p.end - p.start), Spans: len(p.spans)}
	for i := range p.spans {
		switch s := &p.spans[i]; {
		case s.state == Acquired:
			sum.Acquired += s.Len()
		case s.state == Archiving:
			sum.Archiving += s.Len()
		case s.is(Available) && s.deadline != 0:
			sum.Delayed += s.Len()
		}
	}
	if len(p.spans) > 0 {
		sum.OldestHolder, sum.OldestStamp = p.spans[0].member, p.spans[0].stamp
	}
	return sum
}
