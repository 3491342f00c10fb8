package cluster

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/doubt"
	"odradek/core/request/query"
	"odradek/core/security/access"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/segment/routing"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/net/wire"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/election"
	"odradek/sim/oracle/local"
	"odradek/sim/oracle/model"
	"odradek/sim/oracle/replicarules"
	"odradek/sim/scenario"
)

// Node is a machine: a disk that outlives processes, and the process that runs on it, if one does.
type Node struct {
	W     *World
	ID    int32
	Name  string
	Disk  *oracle.Disk
	disks prng.Source // what a power loss keeps
	RNG   prng.Source // delays and groupings of the host
	ids   prng.Source
	Skew  record.UnixMillis
	P     *process // nil: none runs

	WrongClock WrongClock

	RetentionMistake RetentionMistake
	// Life counts starts and ends of processes. Events carry it: what was meant for a process that has ended
	// does not happen.
	Life        uint32
	powers      int             // power losses so far
	PausedUntil Time            // the process does nothing before
	catchUp     *oracle.CatchUp // of the process
	Logs        *oracle.Logs
	session     Time                 // after which the controller gives it up
	ended       bool                 // it has stopped in order at the end of the run
	DiskBy      Time                 // until then it waits for an empty disk; 0: it does not
	Wiped       bool                 // it has had an empty disk
	DirBy       Time                 // until then for an empty second log directory
	role        string               // of its controller, for Config.Pairs
	states      map[stream.ID]string // of its replicas, for Config.Pairs
	Back        []PlacedDir          // folders that somebody put into its directories
	Copies      int                  // how many there ever were
	Gone        *DeletedIndexes      // index files that somebody removed before this start
	Misread     map[string]int       // how often, by file and position
	diskSteps   stepCounts           // see armAtRareStep
	compacted   map[stream.ID]bool   // its logs that were, at some time
	Cfg         *config.Node         // of its last start, by
	entries     []config.Entry

	demotedAt      Time // the last time at which it was demoted
	recordedEvents int  // the number of events that the flight recordings of all its processes have, or would have

	moveCut  bool // a start has found what a move between directories had left
	RotsTail bool // what rots just now need not be committed

	Settings      []contract.KeyValue // that a rolling change has added to its configuration
	Incarnations  []record.UUID       // of all its processes so far
	Outdated      []stream.ID         // replicas that were restored or wiped, and have not been in sync since
	LostLogEnd    bool                // a storage fault has hit its journal or the end of a log
	StaleCopies   []stream.ID         // those of Outdated whose logs may end below their checkpoints
	RestoredAt    *image.Image        // the newest metadata at the restore; nil once the broker has registered again
	Separated     []string            // the journal markers that it had after a restore or a new log directory
	storedDoubts  []byte              // stands for doubt.File
	MayFork       bool                // it was wiped and has --standalone
	Forked        bool                // it has started a second cluster, or has copied that cluster's log
	CopiedFork    bool                // it is Forked because it has copied the log
	ForkHalted    bool                // it has noticed that, and has halted or was stopped
	emptyLog      bool                // while it may fork: its metadata log was empty after its last step
	forkCommitted bool                // that cluster has committed a record
	outdatedBy    int                 // how many Incarnations there were at the last restore

	installedRelease
	// HasCorruptMetadata is set until the node has set its corrupt metadata log aside.
	HasCorruptMetadata bool
	discardsMetadata   bool // the next start does that, because the core has asked for it

	ailments
	injected string // the path of an operation that was made to fail; "": none that was not looked for yet
	Cut      bool   // the power failed within the present event
	synced   bool   // the process has failed an fsync: a page cache that lies must not outlive it
}

// process is one run of the node's program.
type process struct {
	Core        *machine
	shadow      *shadowReplay
	Incarnation record.UUID
	Fx          contract.Effects
	did         oracle.Step // the last one
	answers     *oracle.Responses
	local       *local.Checker    // nil for a released core and in black-box runs
	election    *election.Checker // likewise

	roles *replicarules.Checker // nil if the roles of its replicas are not checked

	model   *model.Broker // likewise, and before the first metadata
	moment  oracle.Conditions
	started Time
	pool    *pool
	prepare record.Preparer
	View    query.View
	config  configCache
	env     *wire.Env
	meter   *meter           // nil: no metadata yet
	rights  *access.Settings // nil: everybody may do everything
	Booted  bool             // the core knows who it is
	Ready   bool
	Streams int // that recovery found
	// Stopping: the core is told to stop. What becomes of requests that it has not seen does not matter: they
	// are lost with their connections.
	Stopping bool
	leaving  bool // it is to be told when others have taken over what it leads
	Conns    map[contract.ConnID]*serverConn
	last     contract.ConnID
	loopback contract.Loopback
	Peers    []*PeerLane
	armed    Time // of the evTimer that is coming; 0: none
	answered Time // when the controller last answered a heartbeat

	clock           core.ClockView // as of the end of the last step
	pausedWithCause Time           // when deletion by time last ran, or had a cause to pause
	Watched         livenessState

	Dirs      []*LogDir             // by DirID
	Where     map[stream.ID]*LogDir // of every stream that is, or was
	jobs      []contract.Job
	readAhead readAhead
	swapping  map[stream.ID]int // files that a compaction has put in their place, and of which the core has not heard
	Cleaner   *cleaner          // nil: nothing is compacted
	router    routing.Router
	upkeep    *segment.Upkeep
	handover  *segment.Handover // under way, for
	handsOver contract.Move
	lacks     []stream.ID // logs of which the start has found a copy alone
	told      map[Lane]Time
	awaited   []awaitedCall
	comeback  readinessTarget
	doubts    []doubt.Doubt
	knownFree []int64 // by DirID: the free space that the core last received

	causes      *oracle.CauseTracker // nil for a released core and in black-box runs
	faultyReads []faultyRead         // the recent ones
	pauseEnds   []Time               // the recent ones
	diskFault   bool                 // see oracle.Step
	behindAt    Time                 // the last time at which hasRejoinedQuorum was false

	lastQuorum core.QuorumState // after the last step; kept only for Config.Record

	handoverSteps      int  // how many steps of the current handover have run
	handoverUnreported bool // a handover has ended, but the core has not received its result
}

func newNode(w *World, id int32) *Node {
	n := &Node{W: w, ID: id, Name: fmt.Sprintf("n%d", id), Life: 1,
		Disk:    oracle.NewDisk(memory.New(), w.Opt.Dirs, int(w.Opt.Journal.Part)),
		Misread: map[string]int{}, compacted: map[stream.ID]bool{}, Skew: record.UnixMillis(w.Opt.Nodes[id].SkewMs),
		disks: w.Source(scenario.ForDisk + scenario.Purpose(id)), RNG: w.Source(scenario.ForNode +
			scenario.Purpose(id)), ids: scenario.Source(w.Opt.Seed, scenario.ForIDs+scenario.Purpose(id))}
	n.session = w.Opt.Session()
	n.Logs = oracle.NewLogs(findings{w}, n.oracleView(), len(w.Opt.Nodes), w.Opt.Rules(), findings{w}, w.Codec)
	n.HookDisk()
	return n
}

func (n *Node) Serving() bool { return n.P != nil && n.P.Ready }

// Self is the node's node.id.
func (n *Node) Self() record.NodeID { return record.NodeID(n.ID + 1) }

// listening reports whether connections are accepted: by a broker when it serves, by a controller as soon as it runs.
func (n *Node) listening(control bool) bool {
	return n.P != nil && !n.P.Stopping && (n.P.Ready || control && n.P.Booted)
}

// LosePower takes the power from the disk. The process has ended from here on; the present event notices at its end.
func (n *Node) LosePower() {
	n.Disk.PowerLoss(n.disks.IntN)
	n.W.Replicas.PowerLost(n.Self())
	n.W.FaultHooks.AfterPowerLoss(n)
	n.powers++
	n.Logs.PowerLost()
	n.Cut = true
	n.W.Records.PowerLost()
	n.W.ClientHooks.OnPowerLoss()
}

// WallLag returns how far the node's wall clock is behind the fastest one in the cluster.
func (n *Node) WallLag() Time {
	latest := n.wall()
	for _, other := range n.W.Nodes {
		latest = max(latest, other.wall())
	}
	return Time(latest-n.wall()) * Millisecond
}

// Wall returns the time on the node's wall clock.
func (n *Node) Wall() record.UnixMillis { return n.wall() }

// rightWall returns the node's wall clock without the error of a WrongClock.
func (n *Node) rightWall() record.UnixMillis {
	passed := record.UnixMillis(n.W.Now / Millisecond)
	return scenario.WallBase + passed*record.UnixMillis(max(n.W.Opt.Groups.WallSpeed, 1)) + n.Skew + n.drifted()
}

// drifted is by how much the wall clock has gone wrong since its rate changed.
func (n *Node) drifted() record.UnixMillis {
	return record.UnixMillis(int64((n.W.Now-n.driftFrom)/Millisecond) * n.Drift / 1_000_000)
}

func (n *Node) mono() contract.Instant { return contract.Instant(n.W.Now - n.P.started) }

// handle lets an event of the node happen, unless its process has ended; while the process is paused, later.
// The event keeps its sequence number, so that
// what waits happens in the order in which it would have.
func (n *Node) handle(e *Event) {
	if e.Kind == EvMend {
		n.mend(e.N)
		return
	}
	if e.Life != n.Life {
		return
	}
	if n.W.Now < n.PausedUntil && e.Kind != EvStart {
		e.At = n.PausedUntil
		n.W.Heap.Push(*e)
		return
	}
	switch e.Kind {
	case EvStart:
		if !n.W.FaultHooks.DelaysStart(n) {
			n.start()
		}
	case EvCore:
		if !n.W.FaultHooks.Intercepts(n, e.Core) {
			n.step(e.Core)
		}
		n.W.reuse(e.Core)
	case EvTimer:
		if p := n.P; p.armed <= e.At { // else another one comes before it
			n.timer()
		}
	case EvRoom:
		n.tellRoom()
	case EvPeer:
		n.P.Peers[e.N].due(e.At)
	case EvClean:
		n.cleanStep()
	case EvHandover:
		n.handoverStep()
	case EvCutShort:
		n.W.FaultHooks.InterruptHandover(n)
	case EvObject:
		n.W.Objects.Resume(n, contract.JobID(e.N))
	case EvPrefetch:
		n.prefetch()
	case EvJob:
		n.job(contract.JobID(e.N))
	default:
		if d := n.P.Dirs[e.N]; d.hangs(e.Kind) {
			n.hung = append(n.hung, *e)
		} else {
			d.handle(e.Kind)
		}
	}
	n.settle()
}

// settle ends the process if the power failed within the event that has just happened.
func (n *Node) settle() {
	if n.Cut {
		n.Down("without power")
	}
}

// Down ends the process, whatever it was doing, and has the next one started after a while. Its connections break.
func (n *Node) Down(why string) {
	n.Cut, n.Armed, n.injected = false, [scenario.FaultKinds]bool{}, "" // nobody is left to hear of an error
	n.W.Note(n.Name, "down "+why)
	if n.P != nil && !n.P.Ready {
		n.W.Reach(mark.ReplayedTwice)
	}
	// what the failed fsync covered is gone from the platter while the page cache shows it: only a machine
	// that restarts can be trusted
	if n.synced {
		n.synced = false
		n.LosePower()
		n.Cut = false
	}
	if why != "stopped" {
		n.W.Replicas.EndedUnclean(n.Self())
	} else if !n.W.Cfg.BlackBox && n.W.Refusal == nil {
		n.checkPlacedDirsKept()
		n.checkCoordinators()
	}
	n.recordProcessEnd()
	n.Life++
	n.PausedUntil = 0
	n.P = nil
	n.W.breakLinks(n)
	if n.ended {
		return
	}
	n.W.After(Millisecond+Time(n.RNG.N(uint64(n.W.Opt.Downtime))), Event{Kind: EvStart, Who: n.ID, Life: n.Life})
}

// Strike lets a fault that ends the process happen; false if none runs.
func (n *Node) Strike(k scenario.FaultKind) bool {
	if n.P == nil {
		return false
	}
	switch k {
	case scenario.PowerLoss:
		n.LosePower()
		n.Down("without power")
	case scenario.CleanRestart:
		return n.beginStop()
	default:
		n.Disk.Crash()
		n.Down("crashed")
	}
	return true
}

// Heal ends all faults: with a last power loss, or, in half of the worlds, so that processes stay as they
// are. What is stuck in memory alone goes with a restart.
func (n *Node) Heal() {
	n.Heals()
	if n.W.Opt.Stays && n.P != nil && !n.needsRestart() {
		n.W.Reach(mark.StayedUp)
		if n.W.Opt.Operated {
			MeasureSpace(n)
		} else {
			n.tellRoom()
		}
		return
	}
	n.PausedUntil = 0
	if n.P == nil {
		n.LosePower() // of a machine that is starting: nothing of it may have relied on the page cache
		n.Cut = false
		n.Life++
		n.W.After(Millisecond, Event{Kind: EvStart, Who: n.ID, Life: n.Life})
		return
	}
	n.Strike(scenario.PowerLoss)
}

// needsRestart reports whether only another process can do without what the disk has done: it finds the
// damage, and may use a directory again that was given up.
func (n *Node) needsRestart() bool {
	for _, p := range n.W.Ledger.all {
		if p.HurtHere(n) && n.W.Opt.Disks.ScrubMs == 0 {
			return true
		}
	}
	return slices.ContainsFunc(n.P.Dirs, func(d *LogDir) bool {
		return d.Lost || d.Dir.Err() != nil || d.unsynced != ""
	})
}

// start begins a process: it identifies the directories and recovers them. The power may fail at any file
// operation in here.
func (n *Node) start() {
	n.Life++
	p := &process{Core: n.newMachine(), started: n.W.Now, Conns: map[contract.ConnID]*serverConn{},
		told: map[Lane]Time{}, Where: map[stream.ID]*LogDir{}, config: configCache{topics: map[string]*topicConfig{}}}
	p.pool, p.shadow = newPool(&n.RNG), n.newShadowReplay(p.Core)
	p.answers = oracle.NewResponses(findings{n.W}, n.Logs, n.W.Replicas)
	p.answers.Stable = p.Core.lastStable
	p.prepare.Codec = n.W.Codec
	p.upkeep = segment.NewUpkeep(upkeepHost{n})
	n.P, p.comeback = p, n.W.newReadinessTarget()
	if n.W.Phase == PhaseSafety && n.W.Opt.Faults[scenario.PowerLossAt] > 0 && n.W.Cfg.Edit == nil {
		n.CutSoon()
	}
	n.W.FaultHooks.BeforeRecovery(n)
	n.markMoves()
	n.W.Note(n.Name, "starts")
	events, err := n.recoverDirs()
	if n.Cut {
		return
	}
	if errors.Is(err, vfs.ErrNoSpace) { // it cannot start, and says so
		n.Disk.Crash()
		n.W.Reach(mark.NoRoomAtStart)
		n.Down("for want of space")
		return
	}
	mayLackJournal := n.W.Counts[scenario.CleanupJob]+n.W.Counts[scenario.StorageFault] > 0
	if errors.Is(err, segment.ErrJournalRemoved) && mayLackJournal {
		n.Disk.Crash()
		n.W.Reach(mark.JournalRestored)
		n.W.FaultHooks.RestoreJournals(n)
		n.Down("halted: " + segment.ErrJournalRemoved.Error())
		return
	}
	if errors.Is(err, segment.ErrJournalAbsent) && n.W.FaultHooks.AcceptsLoss(n, err) {
		n.Down("halted: " + segment.ErrJournalAbsent.Error())
		return
	}
	if err != nil && n.W.Refusal.recordHalt(err.Error()) {
		n.refused(err.Error())
		return
	}
	if err != nil {
		n.W.Fail(Crash, "recovery", err.Error())
		return
	}
	boot := Time(0)
	for i := range events {
		at := n.W.Opt.Core.Draw(&n.RNG)
		if i == 0 {
			boot = at
		}
		n.W.After(max(boot, at), Event{Kind: EvCore, Who: n.ID, Life: n.Life, Core: &events[i]})
	}
}

// CutSoon has the power fail before one of the next file operations, one time of three.
func (n *Node) CutSoon() {
	rng := &n.W.Faults[scenario.PowerLossAt]
	drawn := rng.Drawn()
	if at := rng.IntN(60); rng.IntN(3) == 0 {
		n.W.RecordDecision(scenario.PowerLossAt, scenario.FromStart, drawn)
		n.W.Decisions.Faults[len(n.W.Decisions.Faults)-1].Node = n.ID
		n.CutAt = n.Disk.Ops() + 1 + at
	}
}

// refused ends a process that does not serve what it found, and says why. Nobody starts it again.
func (n *Node) refused(why string) {
	n.W.Note(n.Name, "halted: "+why)
	n.Life++
	n.P = nil
}

// NewUUID draws an id that Kafka does not reserve.
func (n *Node) NewUUID() (id record.UUID) {
	for id[0] == 0 {
		n.ids.Bytes(id[:])
	}
	return id
}

// StartsAfter is when a node's first process begins.
func (n *Node) StartsAfter() Time {
	o := n.W.Opt
	if last := int(n.ID) + 1; o.Nodes[n.ID].Broker && (last == len(o.Nodes) || !o.Nodes[last].Broker) {
		return o.Moves.Newcomer
	}
	return 0
}

// ChangesState reports whether a broker is on its way out, or registered and on its way in.
func (n *Node) ChangesState() bool {
	if n.P == nil || n.W.Newest == nil {
		return false
	}
	b, ok := n.W.Newest.Broker(n.Self())
	return ok && b.Incarnation == n.P.Incarnation && (!n.P.Ready || n.P.leaving)
}

// Abstains reports whether a node's disk stands in for a lost one, and has not caught up.
func (n *Node) Abstains() bool {
	_, err := n.Disk.Peek(contract.ReplacesSlot.Name)
	return err == nil
}
