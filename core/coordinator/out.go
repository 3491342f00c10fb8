package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/record"
)

// Out is what a machine wants done. Whoever called the machine takes all of it before the next
// call: Writes in order, then the rest.
type Out struct {
	Writes  []Write
	Replies []Reply
	Calls   []Call
	Timers  []Timer
	TookID  bool // In.NextID is taken
	// Obsolete, if not 0, is the offset below which the records written so far have replaced the log.
	Obsolete record.Offset

	machine Machine
	next    record.Offset
}

// Pair is a record's key and value; a nil value is a tombstone.
type Pair struct{ Key, Value []byte }

// Write is one atomic batch.
type Write struct {
	Scope    uint64 // whose state it changes; replies of the scope wait for it
	Notify   uint64 // not 0: Committed is called with it
	Producer Producer
	Pairs    []Pair
}

// Reply answers a request when all writes of its scope are committed.
type Reply struct {
	Token uint64
	Scope uint64
	Body  kmsg.Response
}

// NoWait is the scope of a reply that may leave at once, AllScopes of one that waits for every
// write of the machine. Machines use neither for a Write.
const (
	NoWait    uint64 = 0
	AllScopes uint64 = 1<<64 - 1
)

// Lane keeps calls apart that would hold one another up on one connection.
type Lane uint8

// A marker is answered only when it is committed, and verifications must not wait for that.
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
	// For is set if Body is a CreateTopics request that the controller gets on behalf of a client. The machine has
	// checked the client's permissions.
	For *Client
}

// Client is the sender of a request.
type Client struct {
	access.Subject
	ID string
}

// Timer sets the machine's timer of this ID, in place of what it was set to. At is on the scale of
// In.Mono; 0 cancels.
type Timer struct {
	ID uint64
	At int64
}

// NewOut returns an empty Out for a machine whose log ends at next.
func NewOut(machine Machine, next record.Offset) *Out {
	return &Out{machine: machine, next: next}
}

// Reset empties o for the next call, of the same machine or another one. Its memory is used again.
func (o *Out) Reset(machine Machine, next record.Offset) {
	clear(o.Writes)
	clear(o.Replies)
	clear(o.Calls)
	*o = Out{Writes: o.Writes[:0], Replies: o.Replies[:0], Calls: o.Calls[:0], Timers: o.Timers[:0], machine: machine,
		next: next}
}

// Next is the offset that the next record written gets.
func (o *Out) Next() record.Offset { return o.next }

// Write appends one batch and replays its records at once. The machine has asked In.Refusal before.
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

// A batch's header, and the most that a record takes beside key and value: four varints of at most
// five bytes, three single bytes.
const (
	batchHeader    = 61
	recordOverhead = 5*4 + 3
)

// Size is the greatest size that a batch of these records can have.
func Size(pairs []Pair) int {
	n := batchHeader
	for _, p := range pairs {
		n += recordOverhead + len(p.Key) + len(p.Value)
	}
	return n
}
