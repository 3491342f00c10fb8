package cluster

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/linearizability"
	"odradek/net/codec"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// Outcome is how a run ended; it is the exit code of `odradek sim`.
type Outcome int

// The outcomes.
const (
	OK          Outcome = 0
	NoVerdict   Outcome = 1  // the simulator itself has failed
	Crash       Outcome = 20 // an invariant of our own code broke
	Liveness    Outcome = 21 // the system did not get on after faults had stopped
	Correctness Outcome = 22 // an oracle found a broken promise
)

func (o Outcome) String() string {
	switch o {
	case OK:
		return "ok"
	case NoVerdict:
		return "no-verdict"
	case Crash:
		return "crash"
	case Liveness:
		return "liveness"
	}
	return "correctness"
}

// Codec is what compresses; runs one after another may share one.
type Codec = codec.Codec

// NewCodec returns one.
func NewCodec() *Codec { return new(codec.Codec) }

// Config is what a run takes besides its options.
type Config struct {
	Options scenario.Options
	Trace   func(line []byte) // nil: not wanted. The line is valid until it returns
	Codec   *Codec            // nil: its own. Sharing one saves the making of encoders; it changes no result
	// BlackBox switches off the oracle that looks at the platter: what is left knows only what clients see.
	BlackBox bool
	// JudgesOnly silences every oracle of broken promises: besides crashes and standstills only the judges of
	// histories, who know nothing of the simulator, can refuse a run.
	JudgesOnly bool
	// Silenced are oracles whose findings end no run.
	Silenced []string
	// Warn receives the findings of internal rules, which then end no run. It may be nil.
	Warn func(Failure)
	// DescriptionsOnly limits the reference model to the requests that describe the cluster. It defines no response to
	// repeated or empty entries in most other requests.
	DescriptionsOnly bool
	// Panic lets a panic through, for a debugger.
	Panic bool

	// Draw takes Porcupine's page of a partition whose history cannot be explained; nil: it is not drawn.
	Draw func(partition string) (io.WriteCloser, error)
	// Edit says what faults fall and what clients give; nil: what the seed draws.
	Edit *scenario.Edit
	// Pairs takes the changes of state that the run has seen; nil: not wanted. It changes nothing.
	Pairs map[Pair]bool
	// Record takes the clients' history, however the run ends, and the times of its events; nil: not wanted.
	Record *Record
	// Shadow has each process recorded, and replayed by a second core. It changes nothing but the time
	// that a run takes, which it doubles.
	Shadow bool
	// Capture receives the recordings and the disks of the nodes, also without Shadow. It may be nil.
	Capture *Capture

	Broken Broken // tests only
}

// Broken are parts of the host that tests break, to see that the oracles notice.
type Broken struct {
	DurableUnsynced bool // rounds end without their system calls
	WrittenDurable  bool // what is written is reported as durable
	ReleaseEarly    bool // frames are given back after the Step
	ReuseEarly      bool // before a batch is written, its frame receives another valid batch
	Unjudged        bool // ACLs are not looked at
	ReleaseNever    bool // frames of appended batches are not given back
}

// World is the simulated cluster of one run: its clock, event queue, nodes, connections and oracles.
type World struct {
	models models

	Cfg      Config
	Opt      *scenario.Options
	Now      Time
	seq      uint64
	Heap     heap
	spare    []*contract.Event
	Trace    trace
	network  prng.Source
	Cluster  string // id of a cluster of several nodes
	Nodes    []*Node
	Tracker  *oracle.Tracker
	Quorum   *oracle.Quorum
	Replicas *oracle.Replicas
	Moves    *oracle.Moves
	Newest   *image.Image // that anybody has published
	Epochs   *oracle.Epochs
	images   *oracle.Images // of the one node
	Cuts     [][]Time       // by node that sends, by node that receives: nothing gets through before
	Links    []*Channel

	fullSince map[fullReplica]Time // since when a replica should have left its ISR

	Txns   *oracle.Txns        // likewise
	Shares *sharecheck.Checker // nil if the run has no share groups

	LossyUntil Time // packets between nodes are lost before
	Faults     [scenario.FaultKinds]prng.Source
	Counts     [scenario.FaultKinds]int
	dataFaults map[string]int // by node name: the faults that have corrupted a log, its state or a read
	Marks      [mark.Kinds]bool
	Phase      Phase
	Swaps      int          // files that compaction has replaced
	Scribing   int          // changes of scribes that are under way
	Refusal    *FinalDamage // from phaseRefuse on
	Healed     Time         // when faults stopped
	graceUntil Time         // until when an overload may extend the failover timeouts
	DemotedAt  Time         // the last time at which a broker was demoted
	Idle       *oracle.Idle
	Ledger     ledger
	Records    *oracle.Records
	Groups     *oracle.Groups // nil: the world is not about groups
	Codec      *Codec
	Events     int
	Failure    *Failure
	Silenced   bool

	Decisions scenario.Edit

	FaultHooks  FaultHooks
	ClientHooks ClientHooks
	Phases      Phases
	Membership  Membership                     // nil if the voters never change
	OnStep      func(*Node, *contract.Effects) // sees the effects of every step; may be nil
	Objects     Objects                        // nil if the run has no object store
	actors      []Actor
	closers     []func()
	active      *Node // the node that the current event is for, directly or through a connection; may be nil

	hadSecondCluster bool // a wiped controller has started one
}

// NewWorld returns a cluster without nodes. The layers above it set the hooks before it is used.
func NewWorld(cfg Config) *World {
	w := &World{Cfg: cfg, Opt: &cfg.Options, Trace: newTrace(cfg.Trace), Codec: cfg.Codec}
	w.network = w.Source(scenario.ForNetwork)
	if w.Codec == nil {
		w.Codec = NewCodec()
	}
	w.Tracker = oracle.NewTracker(findings{w}, w.Codec)
	return w
}

// Phase is how far a run has come.
type Phase uint64

const (
	PhaseSafety Phase = iota
	PhaseDrain        // faults have stopped, clients get rid of what they have
	PhaseRead         // fresh readers read everything
	PhaseStop         // the nodes stop in order
	PhaseDone
	PhaseRefuse // what one copy cannot replace is gone: the node must say so
	PhaseStuck  // the nodes have not stopped in time
	PhaseQuiet  // between phaseRead and phaseStop: no client is left
	PhaseDrill  // before PhaseStop, in some runs: see package sim/drill
)

// Failure ends a run.
type Failure struct {
	Outcome       Outcome
	Oracle, Found string
	Position      Position
}

// DrainBound is the virtual time in which clients must be done after faults have stopped, and readers after that.
const DrainBound = 120 * Second

// Fail ends the run. The first failure counts.
func (w *World) Fail(outcome Outcome, oracle, found string) {
	if slices.Contains(w.Cfg.Silenced, oracle) {
		w.Silenced = true
		return
	}
	if w.Failure == nil && w.Cfg.Warn != nil && isInternal(oracle) {
		w.Cfg.Warn(Failure{Outcome: outcome, Oracle: oracle, Found: found})
		return
	}
	if w.Failure == nil && !(w.Cfg.JudgesOnly && outcome == Correctness) {
		w.Failure = &Failure{Outcome: outcome, Oracle: oracle, Found: found, Position: w.PositionOf(found)}
		w.Note("world", outcome.String()+" "+oracle+": "+found)
	}
}

// memoryAddress matches a formatted pointer, which differs between two runs of a seed.
var memoryAddress = regexp.MustCompile(`0x[0-9a-f]{9,12}\b`)

// Note writes one line of the trace.
func (w *World) Note(who, text string) {
	if strings.Contains(text, "0x") {
		text = memoryAddress.ReplaceAllLiteralString(text, "(pointer)")
	}
	w.Trace.begin(w.Now, who)
	w.Trace.line = append(w.Trace.line, text...)
	w.Trace.end()
}

// After puts an event into the heap.
func (w *World) After(delay Time, e Event) {
	e.At = w.Now + delay
	w.At(e)
}

func (w *World) At(e Event) {
	w.seq++
	e.seq = w.seq
	w.Heap.Push(e)
}

// eventOf gives an event to a core memory for its way there.
func (w *World) eventOf(ev contract.Event) *contract.Event {
	var e *contract.Event // not &ev, which would move each argument to the heap
	if k := len(w.spare); k > 0 {
		e, w.spare = w.spare[k-1], w.spare[:k-1]
	} else {
		e = new(contract.Event)
	}
	*e = ev
	return e
}

// reuse takes the memory of an event back that a core has had: cores and oracles keep what it points to,
// never the event.
func (w *World) reuse(ev *contract.Event) {
	*ev = contract.Event{}
	w.spare = append(w.spare, ev)
}

// Dispatch passes an event to the actor, connection or node that it is for.
func (w *World) Dispatch(e *Event) {
	switch e.Kind {
	case EvWake:
		w.actors[e.Who].Wake()
	case EvConnect:
		w.Links[e.Who].connect(e)
	case EvAnswered:
		w.Links[e.Who].answered(e)
	case EvFetchDue:
		w.Links[e.Who].fetchDue(e)
	case EvUnmute:
		w.Links[e.Who].unmute(e)
	case EvClog:
		w.Links[e.Who].clog(Time(e.N))
	case EvLearn:
		w.Links[e.Who].learn(simnet.Side(e.N))
	case EvArrive:
		w.active = w.Links[e.Who].Node
		w.Links[e.Who].arrive(e)
	default:
		w.active = w.Nodes[e.Who]
		w.Nodes[e.Who].handle(e)
	}
	w.active = nil // not deferred, because the position of a panic needs it
}

// Reach notes that a rare state was reached.
func (w *World) Reach(m mark.Mark) { w.Marks[m] = true }

// Record is what became of a run, for those who tell of it.
type Record struct {
	Times   []Time // by number of event, from 1: Times[0] is that of event 1
	History linearizability.History
	Changes []Change

	partitions map[stream.ID]*image.Partition // the newest state that any node has published
}

// At is when an event happened.
func (r *Record) At(event int64) Time { return r.Times[max(0, min(event-1, int64(len(r.Times)-1)))] }
