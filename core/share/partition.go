// Package share holds the state machines that a partition leader runs for share groups (KIP-932):
// Partition tracks the delivery of one partition's records to one group, and Sessions tracks the
// share sessions of a broker. Times are monotonic nanoseconds.
package share

import (
	"math"
	"slices"
	"sort"

	"odradek/core/record"
)

// State is the delivery state of a record, with Kafka's numbers.
type State int8

// The delivery states. Acquired is never stored.
const (
	Available State = iota
	Acquired
	Acknowledged
	Archiving // the record's dead letter is not written yet
	Archived
)

func (s State) finished() bool { return s == Acknowledged || s == Archived }

// Cause is the reason why a record is archived.
type Cause uint8

// The causes. Causes is their number.
const (
	NoCause   Cause = iota
	Rejected        // by a consumer
	Exhausted       // it has reached the delivery limit
	Gap             // the offset has a control record or was removed by compaction
	Aborted         // its transaction was aborted
	Deleted         // it is below the log start offset
	Causes
)

// String returns the cause's metric label.
func (c Cause) String() string {
	return [...]string{"none", "rejected", "delivery_limit", "gap", "aborted", "deleted"}[c]
}

// Never is the deadline of a Partition that waits for no time.
const Never = math.MaxInt64

// Rules are the group's settings. They may differ from call to call.
type Rules struct {
	Lock          int64 // duration of an acquisition lock
	DeliveryLimit int16
	Window        int64 // share.partition.max.record.locks
	Unfinished    bool  // only unfinished records count against the window
	Renew         bool
	DeadLetters   bool
	Backoff       int64 // before the second delivery; 0: none
	BackoffMax    int64
}

// availableAt returns when a record that was delivered count times may be delivered again, or 0
// for at once.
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

// Range is the offsets from First up to, but not including, Next.
type Range struct{ First, Next record.Offset }

// Len returns the number of offsets.
func (r Range) Len() int64 { return int64(r.Next - r.First) }

// phase is how far the write of a state change has come.
type phase uint8

const (
	stored phase = iota // no change is pending
	queued              // the change goes into the next write
	sent                // the change is in the write in flight
)

// status is what the offsets of a span have in common.
type status struct {
	state    State
	target   State // the state once the pending change commits
	phase    phase
	cause    Cause
	count    int16
	member   string            // who holds an Acquired record
	deadline int64             // Acquired: the lock expires. Available: the delay ends; 0: none
	unit     Range             // the offsets that were first acquired together; zero: none yet
	stamp    record.UnixMillis // timestamp of the unit's first batch; 0: unknown
}

func (s *status) is(state State) bool { return s.state == state && s.phase == stored }

func (s *status) deliverable() bool { return s.is(Available) && s.deadline == 0 }

type span struct {
	Range
	status
}

// Partition is the delivery state of one partition for one share group.
//
// Invariant: the spans cover the offsets from start to end without holes, the first span is
// unfinished, and no two finished spans are neighbours. The number of spans is therefore at most
// twice the number of unfinished records.
type Partition struct {
	start, end record.Offset
	spans      []span
	finished   int64 // offsets in finished spans
	due        int64 // no deadline is earlier
	dirty      bool  // a write is needed
	archiving  bool  // a span may be Archiving
	fragments  int   // state batches written since finished spans were last consolidated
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

// Load returns the partition that stored state describes. The batches must ascend.
func Load(start record.Offset, batches []StateBatch, r *Rules, now int64) *Partition {
	p := &Partition{start: start, end: start, due: Never}
	for _, b := range batches {
		if b.First = max(b.First, p.end); b.First >= b.Next {
			continue
		}
		p.extend(b.First) // a hole was acquired, but nothing about it was stored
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
	p.tidy()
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

// extend tracks the offsets below next. New ones are Available.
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

// change calls f for the spans within a range.
func (p *Partition) change(r Range, f func(*status)) {
	i := p.split(r.First)
	j := p.split(r.Next)
	for k := i; k < j; k++ {
		f(&p.spans[k].status)
	}
	p.merge(i-1, j+1)
}

// merge joins equal neighbours among the spans from index i up to j. Finished spans are all equal,
// and keep the highest count and state.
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

// keptSpans is the capacity that a partition keeps however few spans it has.
const keptSpans = 128

// tidy merges all spans and advances the start offset.
func (p *Partition) tidy() {
	p.merge(0, len(p.spans))
	if len(p.spans) > 0 && p.spans[0].state.finished() {
		p.start, p.finished = p.spans[0].Next, p.finished-p.spans[0].Len()
		p.spans = slices.Delete(p.spans, 0, 1)
	}
	if cap(p.spans) > max(keptSpans, 8*len(p.spans)) {
		p.spans = append([]span(nil), p.spans...)
	}
}

func (p *Partition) setDeadline(s *status, at int64) {
	if s.deadline = at; at != 0 {
		p.due = min(p.due, at)
	}
}

// propose queues a state change for the next write.
func (p *Partition) propose(s *status, target State, cause Cause) {
	s.target, s.cause, s.phase, p.dirty = target, cause, queued, true
}

// Summary describes a Partition for operators.
type Summary struct {
	InFlight                     int64 // offsets from the start offset to the highest one tracked
	Spans                        int
	Acquired, Delayed, Archiving int64
	OldestHolder                 string            // the member that holds the start offset
	OldestStamp                  record.UnixMillis // 0: unknown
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
