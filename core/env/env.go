// Package env holds the state that all components of the core share, such as the clock, the timers and the committed
// metadata. Start with Env.
package env

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/base/timer"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request/query"
)

// Env is embedded in every component. It provides the current Step, timers, requests to other nodes, the configuration
// and the committed metadata image.
type Env struct {
	Config      *config.Node // the static configuration
	Node        *config.Node // includes dynamic configs; NodeConfig keeps it up to date
	ClusterID   string
	Self        record.NodeID
	Incarnation record.UUID
	Random      prng.Source

	ValidatesSchemas bool // see contract.Boot
	// LostMetadata is set if this broker has discarded its metadata, or has proof that the cluster's metadata is older
	// than its logs.
	LostMetadata bool
	// Withdrawn is set while other brokers lead in place of this one, but a stalled disk keeps that out of Committed.
	// The broker then serves only the partitions whose ISR is itself, and names no leaders.
	Withdrawn bool
	// AcksEarly is set once this broker has accepted a write with acks=1. While HoldsAcks is set, such writes wait for
	// the in-sync followers, because another broker is about to lead.
	AcksEarly, HoldsAcks bool

	Clock      Clock
	ClockJumps timer.Jumps

	// These fields describe the current Step.
	Now     contract.Now
	Effects *contract.Effects
	Frame   record.FrameID // the buffer of the response that the Step handles
	Sound   bool           // the CRCs in that response are already verified
	// WrongNode reports whether the last completed request reached a node other than the intended one.
	WrongNode bool

	// Committed is the metadata that request handlers read. It follows the high watermark of the metadata log, but
	// advances only by whole metadata transactions.
	Committed *image.Image
	Stage     stage // the startup progress of this process
	Stop      stopStage
	Active    bool // this node is the active controller
	Halted    bool

	Timers      timer.Queue[TimerKey]
	lastID      uint64 // the last ID of a timer, outgoing request, job or pending request
	calls       map[contract.CallID]*Call
	leadership  leadership // the leaders at the last call of CancelDeposed
	loads       map[contract.JobID]Continuation
	nodeImage   *image.Image                // the image from which Node was derived
	faultsNoted map[string]contract.Instant // when each internal error was last logged

	limitsQuietUntil map[string]int64 // when NoteLimit may log each limit again
}

// WorkPerStep limits the background work of one Step, such as records replayed or partitions visited.
const WorkPerStep = 256

// NewID returns an ID that is unique within this process.
func (e *Env) NewID() uint64 {
	e.lastID++
	return e.lastID
}

// Forever is the smallest delay in milliseconds for which no timer is set. It keeps nanosecond deadlines from
// overflowing.
const Forever = (1 << 62) / 1_000_000

// After sets a deadline ms milliseconds from now.
func (e *Env) After(key TimerKey, ms int64) {
	if ms < Forever {
		e.Timers.Set(key, int64(e.Now.Mono)+ms*1_000_000)
	}
}

// Halt stops the node. It sends no further responses or acknowledgements, and the next process recovers from disk.
func (e *Env) Halt(reason string) {
	e.Halted = true
	e.Effects.Halts = append(e.Effects.Halts, contract.Halt{Scope: contract.HaltNode, Reason: reason})
}

// Reply sends a response.
func (e *Env) Reply(r contract.Reply) { e.Effects.Replies = append(e.Effects.Replies, r) }

// NowMs returns the monotonic time in milliseconds. It is used for follower lag and for the age of fetch sessions.
func (e *Env) NowMs() int64 { return int64(e.Now.Mono / 1_000_000) }

// Answer sends the response to a request.
func (e *Env) Answer(r *contract.Request, body kmsg.Response) {
	e.Reply(contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: r.Key, Body: body})
}

// Disk issues a disk operation.
func (e *Env) Disk(op contract.DiskOp) { e.Effects.Disk = append(e.Effects.Disk, op) }

// QueryView returns the inputs for requests that are served from the committed metadata image.
func (e *Env) QueryView() *query.View {
	return &query.View{Image: e.Committed, Self: e.Self, ClusterID: e.ClusterID, Config: e.NodeConfig()}
}

// NewUUID generates a random topic ID. It avoids the first hundred IDs, which Kafka reserves.
func (e *Env) NewUUID() record.UUID {
	for {
		var id record.UUID
		e.Random.Bytes(id[:])
		if id[0] != 0 {
			id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // version 4, as Kafka's Uuid.randomUuid
			return id
		}
	}
}

// DeletionsPaused reports whether the metadata may be older than the logs. Its retention, cleanup policies, mirrors and
// replica assignments may then be outdated, so this broker deletes no records because of them.
func (e *Env) DeletionsPaused() bool { return e.LostMetadata || e.NodeConfig().DeletionPaused }

// KeepsLogStarts reports whether replicas keep their records below the leader's log start, because the metadata may not
// know that their topic is tiered. That needs the cluster-wide pause, which also keeps leaders from moving that offset.
func (e *Env) KeepsLogStarts() bool { return e.Config.Tier.URL != "" && e.NodeConfig().DeletionPaused }

// NodeConfig returns the node's configuration, including the dynamic configs in the committed metadata image.
func (e *Env) NodeConfig() *config.Node {
	if e.nodeImage != e.Committed { // At visits every broker, which is too slow for each request
		e.Node, e.nodeImage = e.Node.At(e.Committed), e.Committed
	}
	return e.Node
}
