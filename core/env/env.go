// Package env holds what all parts of a node share.
package env

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/core/query"
	"odradek/core/record"
	"odradek/core/timer"
)

// Env is embedded in the struct of each part: the Step that runs, timers, calls to other nodes, the
// configuration and the committed image.
type Env struct {
	Config      *config.Node // as at the start
	Node        *config.Node // as the committed image changes it: NodeConfig keeps it up to date
	ClusterID   string
	Self        record.NodeID
	Incarnation record.UUID
	Random      prng.Source

	ValidatesSchemas bool // see contract.Boot

	// Of the Step that runs.
	Now     contract.Now
	Effects *contract.Effects
	Frame   record.FrameID // holds the answer that the Step takes
	Sound   bool           // the CRCs in that answer are known to be right
	// WrongNode reports whether the call that ended last reached another node than the intended one.
	WrongNode bool

	// Committed is what broker, queries and policies read. It moves with the high watermark of the
	// metadata log, and only to the end of whole transactions.
	Committed *image.Image
	Stage     stage // how far this incarnation has come
	Stop      stopStage
	Active    bool // this node is the active controller
	Halted    bool

	Timers      timer.Queue[TimerKey]
	lastID      uint64 // of timers, calls and jobs, and of requests that wait
	calls       map[contract.CallID]*Call
	leadership  leadership // for which the calls were last checked
	loads       map[contract.JobID]Continuation
	faultsNoted map[string]contract.Instant // errors of the code that operators were told of, and when
}

// WorkPerStep bounds what one Step does beyond its event: records replayed, partitions looked at.
const WorkPerStep = 256

// NewID returns a number that this incarnation has not used.
func (e *Env) NewID() uint64 {
	e.lastID++
	return e.lastID
}

// Forever is a span in milliseconds from which on no deadline is set: nanoseconds would overflow.
const Forever = (1 << 62) / 1_000_000

// After sets a deadline ms milliseconds from now.
func (e *Env) After(key TimerKey, ms int64) {
	if ms < Forever {
		e.Timers.Set(key, int64(e.Now.Mono)+ms*1_000_000)
	}
}

// Halt gives the node up. Nothing more is promised or answered; a new incarnation starts from the
// disk.
func (e *Env) Halt(reason string) {
	e.Halted = true
	e.Effects.Halts = append(e.Effects.Halts, contract.Halt{Scope: contract.HaltNode, Reason: reason})
}

// Reply sends an answer.
func (e *Env) Reply(r contract.Reply) { e.Effects.Replies = append(e.Effects.Replies, r) }

// NowMs is the monotonic time in milliseconds: by it followers lag and fetch sessions age.
func (e *Env) NowMs() int64 { return int64(e.Now.Mono / 1_000_000) }

// Answer answers a request.
func (e *Env) Answer(r *contract.Request, body kmsg.Response) {
	e.Reply(contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: r.Key, Body: body})
}

// Disk has the disk do something.
func (e *Env) Disk(op contract.DiskOp) { e.Effects.Disk = append(e.Effects.Disk, op) }

// QueryView is what answers from the committed image are made of.
func (e *Env) QueryView() *query.View {
	return &query.View{Image: e.Committed, Self: e.Self, ClusterID: e.ClusterID, Config: e.NodeConfig()}
}

// NewUUID draws an id of a topic; Kafka's reserved ids (the first hundred) are not drawn.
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

// NodeConfig is the node's configuration as the committed image changes it.
func (e *Env) NodeConfig() *config.Node {
	e.Node = e.Node.At(e.Committed)
	return e.Node
}
