package shareleader

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
	"odradek/core/stream"
)

// These are the values of ShareAcquireMode (KIP-1206).
const (
	batchOptimized = 0
	recordLimit    = 1
)

// loadGrace is how long a fetch waits beyond MaxWaitMs for the disk or for the share coordinator.
// Without it, a fetch with a short wait would miss records that exist.
const loadGrace = 500 * millisecond

// fetched is the result of a fetch for one partition.
type fetched struct {
	part       *share.Part
	code       errcode.Code
	deliveries []share.Delivery
	extents    []stream.Extent
}

// attempt is one pass of a fetch over the partitions of its session. If it acquires records, the response is sent in
// the same Step, while the segments that the response refers to still exist.
type attempt struct {
	body     *kmsg.ShareFetchRequest
	records  int64 // the number of records that may still be acquired
	bytes    int64 // the number of bytes that may still be acquired
	acquired bool
	loading  bool // a partition waits for the disk or for the share coordinator
	newError bool // a partition has an error that was not yet reported to the client
	results  []fetched
}

// fetch responds to a ShareFetch, or makes it wait until records are available or its deadline passes.
func (h *Host) fetch(r *request) {
	h.configure(r.group)
	body, parts := r.Body.(*kmsg.ShareFetchRequest), r.session.Parts
	a := attempt{body: body, records: int64(body.MaxRecords), bytes: int64(min(body.MaxBytes, h.Config.FetchMaxBytes))}
	queues, queueParts := make([]*queue, 0, 8), make([]*share.Part, 0, 8)
	for i := range parts {
		part := &parts[i]
		q, rep, code := h.lookUp(r, part.ID)
		if code == errcode.None {
			code = r.failed[part.ID]
		}
		if code != errcode.None {
			a.add(fetched{part: part, code: code})
		} else if a.records > 0 && a.bytes > 0 {
			if q == nil {
				q = h.newQueue(r.group, rep)
			}
			queues, queueParts = append(queues, q), append(queueParts, part)
		}
	}
	expired := h.now() >= r.deadline
	if expired || hasMinBytes(queues, min(int64(body.MinBytes), a.bytes)) {
		first := r.group.takeTurn(queues)
		for n := range queues {
			i := (first + n) % len(queues)
			h.fetchFrom(queues[i], queueParts[i], r.member, &a)
		}
	}
	until := r.deadline
	if a.loading {
		until += loadGrace
	} else if body.MinBytes <= 0 && slices.ContainsFunc(queues, (*queue).canDeliver) {
		until = h.now()
	}
	if a.acquired || a.newError || len(queues)+len(r.failed) == 0 || h.now() >= until {
		if expired && !a.acquired {
			h.stats.ExpiredFetches++
		}
		h.respond(r, a.results)
		return
	}
	if r.park(queues); !expired {
		until = r.deadline
	}
	h.Timers.Set(r.timer(), until)
}

// takeTurn returns the index of the queue that a fetch reads first, and that may therefore fill the whole response.
// Among the queues with records, it chooses the one whose last turn is the oldest. The turns belong to the group, so
// that no pattern of requests or sessions can starve a partition.
func (g *group) takeTurn(queues []*queue) int {
	first := -1
	for i, q := range queues {
		if from, ok := q.peek(); ok && from < q.end() && (first < 0 || q.lastTurn < queues[first].lastTurn) {
			first = i
		}
	}
	if first < 0 {
		return 0
	}
	g.turns++
	queues[first].lastTurn = g.turns
	return first
}

func (a *attempt) add(f fetched) {
	a.newError = a.newError || f.code != errcode.None && !f.part.Failed
	a.results = append(a.results, f)
}

// canDeliver reports whether a queue would deliver a record if the log had one.
func (q *queue) canDeliver() bool {
	_, ok := q.peek()
	return ok
}

// peek returns the next offset to deliver, or false if the queue is loading or its window is full.
func (q *queue) peek() (record.Offset, bool) {
	if !q.isReady() {
		return 0, false
	}
	return q.records.Peek(&q.group.rules)
}

// hasMinBytes estimates whether the queues can deliver MinBytes. It assumes that they can if a queue's next offset is
// older than the replica's in-memory index of recent batches.
func hasMinBytes(queues []*queue, want int64) bool {
	if want <= 1 {
		return true
	}
	for _, q := range queues {
		if from, ok := q.peek(); ok && from < q.end() {
			if want -= q.rep.Ring.Bytes(from, q.end()); want <= 0 || !q.rep.Ring.Covers(from) {
				return true
			}
		}
	}
	return false
}

func (h *Host) fetchFrom(q *queue, part *share.Part, member string, a *attempt) {
	if !q.isReady() {
		a.loading = true
		return
	}
	listed := !part.Listed && q.canDeliver() // as in Kafka, a new partition is listed once even without records
	f := fetched{part: part}
	if a.records > 0 && a.bytes > 0 {
		t := share.Take{Member: member, MaxRecords: a.records, Strict: a.body.ShareAcquireMode == recordLimit,
			BatchSize: int64(a.body.BatchSize)}
		if code := h.acquire(q, &t, a, &f); t.Records == 0 {
			f.code = code
		}
		f.deliveries, a.records = t.Deliveries, a.records-t.Records
		h.advance(q)
	}
	if listed || f.code != errcode.None || len(f.deliveries) > 0 {
		a.add(f)
	}
}

// acquire locks records batch by batch, and collects the file ranges of those batches.
func (h *Host) acquire(q *queue, t *share.Take, a *attempt, f *fetched) errcode.Code {
	rules, end := &q.group.rules, q.end()
	if start := q.records.Start(); start < q.rep.LogStart() {
		q.records.Skip(share.Range{First: start, Next: q.rep.LogStart()}, share.Deleted)
	}
	for {
		from, ok := q.records.Next(t, rules)
		if !ok || from >= end {
			return errcode.None
		}
		if q.rep.IsLost(from) || h.remoteError(q, from) != errcode.None {
			return errcode.CorruptMessage
		}
		b, known := h.batchAt(q, from)
		offsets := share.Range{First: from, Next: min(b.Next, end)}
		switch wait := h.delayMs(q, &b); {
		case !known:
			a.loading = true
			return errcode.None
		case b.Aborted:
			q.records.Skip(offsets, share.Aborted)
		case b.Size == 0:
			q.records.Skip(offsets, share.Gap)
		case b.Next > end, a.acquired && int64(b.Size) > a.bytes:
			return errcode.None
		case wait > 0:
			q.records.Delay(offsets, b.MaxTimestamp, h.now()+wait*millisecond)
		case q.records.Acquire(t, b.Next, b.MaxTimestamp, rules, h.now()):
			f.extents = appendExtent(f.extents, b.Extent(q.id))
			a.acquired, a.bytes = true, a.bytes-int64(b.Size)
		}
	}
}

// delayMs returns how much longer odradek.share.delivery.delay.ms withholds a batch.
func (h *Host) delayMs(q *queue, b *stream.BatchInfo) int64 {
	delay := int64(q.group.config.DelayMs)
	if delay == 0 || b.MaxTimestamp < 0 {
		return 0
	}
	return min(int64(b.MaxTimestamp-h.Now.Wall), math.MaxInt32) + delay
}

func appendExtent(extents []stream.Extent, x stream.Extent) []stream.Extent {
	if n := len(extents); n > 0 {
		if last := &extents[n-1]; last.Base == x.Base && last.Pos+stream.Pos(last.Len) == x.Pos {
			last.Len += x.Len
			return extents
		}
	}
	return append(extents, x)
}

// park makes a fetch wait for the given queues, and removes it from all other queues.
func (r *request) park(queues []*queue) {
	if slices.Equal(r.parkedAt, queues) {
		return
	}
	for _, q := range r.parkedAt {
		q.parked = without(q.parked, r)
	}
	r.parkedAt = append([]*queue(nil), queues...)
	for _, q := range queues {
		q.parked = append(q.parked, r)
	}
}

// serveParked advances a queue, and offers its records to the waiting fetches in order of arrival.
func (h *Host) serveParked(q *queue) {
	if !h.checkLeadership(q) {
		return
	}
	h.configure(q.group)
	h.expire(q)
	h.advance(q)
	for i := 0; i < len(q.parked) && !q.dropped; {
		if from, ok := q.peek(); !ok || from >= q.end() {
			return
		}
		r := q.parked[i]
		if h.tryComplete(r); !r.done {
			i++
		}
	}
}

// retryParked makes all waiting fetches of a queue try again, even if it has no records.
func (h *Host) retryParked(q *queue) { h.ready = append(h.ready, q.parked...) }

// failParked reports a partition's error to its waiting fetches.
func (h *Host) failParked(q *queue, code errcode.Code) {
	for _, r := range q.parked {
		if r.failed == nil {
			r.failed = map[stream.ID]errcode.Code{}
		}
		r.failed[q.id] = code
	}
	h.retryParked(q)
}
