package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Out collects the outputs of a Machine. The caller must process all of them before the next call: first the Writes, in
// order, and then the rest.
type Out struct {
	Writes  []Write
	Replies []Reply
	Calls   []Call
	Timers  []Timer
	TookID  bool // the Machine has used In.NextID
	// Obsolete, if not 0, is an offset below which the log can be deleted, because later records have replaced all of
	// its records.
	Obsolete record.Offset
	Limit    limit.Reached // the limit that has rejected a request, if any

	machine Machine
	next    record.Offset
}

// Pair is a record's key and value; a nil value is a tombstone.
type Pair struct{ Key, Value []byte }

// Write is one atomic batch.
type Write struct {
	Scope    uint64 // identifies the state that the batch changes; replies with this scope wait for its commit
	Notify   uint64 // if not 0, the value to pass to Committed
	Producer Producer
	Pairs    []Pair
}

// Reply is a response that is sent once all writes of its scope are committed.
type Reply struct {
	Token uint64
	Scope uint64
	Body  kmsg.Response
}

// A reply with the scope NoWait is sent immediately. One with AllScopes waits for all writes of the Machine. Neither is
// valid in a Write.
const (
	NoWait    uint64 = 0
	AllScopes uint64 = 1<<64 - 1
)

// Lane separates requests that would block each other on a shared connection.
type Lane uint8

// WriteTxnMarkers requests have their own connection, because their response waits until the marker is committed.
// Transaction verification requests must not queue behind them.
const (
	LaneVerify Lane = iota
	LaneMarkers
)

// Call is a request to the leader of a partition, or to the active controller.
type Call struct {
	ID        uint64
	Lane      Lane
	Topic     string
	Partition int32
	Body      kmsg.Request
	// For is set if Body is a CreateTopics request that is sent to the controller on behalf of a client. The Machine
	// has already checked the client's permissions.
	For *Client
}

// Client is the sender of a request.
type Client struct {
	access.Subject
	ID string
}

// Timer sets or replaces the timer with this ID. At uses the clock of In.Mono, and 0 cancels the timer.
type Timer struct {
	ID uint64
	At int64
}

// NewOut returns an empty Out for a Machine whose log ends at next.
func NewOut(machine Machine, next record.Offset) *Out {
	return &Out{machine: machine, next: next}
}

// Reset empties o for the next call to any Machine, and reuses its memory.
func (o *Out) Reset(machine Machine, next record.Offset) {
	clear(o.Writes)
	clear(o.Replies)
	clear(o.Calls)
	*o = Out{Writes: o.Writes[:0], Replies: o.Replies[:0], Calls: o.Calls[:0], Timers: o.Timers[:0], machine: machine,
		next: next}
}

// Next returns the offset of the next record to be written.
func (o *Out) Next() record.Offset { return o.next }

// Write appends one batch and replays its records immediately. The caller must have checked In.Refusal.
func (o *Out) Write(w Write) {
	if len(w.Pairs) == 0 || w.Scope == NoWait || w.Scope == AllScopes {
		panic(fmt.Sprintf("invariant: a coordinator wrote %d records of scope %d", len(w.Pairs), w.Scope))
	}
	o.Writes = append(o.Writes, w)
	for _, p := range w.Pairs {
		if err := o.machine.Replay(o.next, w.Producer, p.Key, p.Value); err != nil {
			panic("invariant: a coordinator cannot parse a record that it wrote: " + err.Error())
		}
		o.next++
	}
}

// These are the size of a batch header and the maximum overhead of a record, which has four varints of up to five bytes
// and three single bytes.
const (
	batchHeader    = 61
	recordOverhead = 5*4 + 3
)

// Size returns an upper bound on the size of a batch of these records.
func Size(pairs []Pair) int {
	n := batchHeader
	for _, p := range pairs {
		n += recordOverhead + len(p.Key) + len(p.Value)
	}
	return n
}
