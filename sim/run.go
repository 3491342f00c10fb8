package sim

import (
	"fmt"

	"odradek/linearizability"
	"odradek/sim/blame"
	"odradek/sim/cluster"
	"odradek/sim/drill"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
	"odradek/sim/workload"
	"odradek/sim/workload/iceberg"
	"odradek/sim/workload/inuse"
	"odradek/sim/workload/oldermetadata"
	"odradek/sim/workload/registry"
	"odradek/sim/workload/share"
	"odradek/sim/workload/streamsapp"
	"odradek/sim/workload/tiered"
)

// Result is the outcome of a run, with its statistics.
type Result struct {
	Seed    uint64
	Outcome cluster.Outcome
	Oracle  string // the oracle that failed
	Found   string // that oracle's message
	// Position is where the failure is in the flight recordings.
	Position cluster.Position
	Digest   cluster.Digest
	Events   int
	Faults   [scenario.FaultKinds]int
	Acked    int // records acknowledged
	Read     int // records read
	Virtual  Time
	Marks    [mark.Kinds]bool
	// Decisions lists the faults that were injected and the batches that clients sent. Pass it as Config.Edit to repeat
	// the run.
	Decisions scenario.Edit
	Allowed   map[linearizability.Anomaly]int // anomalies in the history that the clients' settings allow
	Judged    int                             // operations of the history that were checked
	Known     []workload.KnownAnomaly         // anomalies that readers saw and transaction protocol 1 allows
	Silenced  bool                            // an oracle in Config.Silenced has found a violation
}

// FaultCount returns the number of injected faults of all kinds.
func (r *Result) FaultCount() int {
	n := 0
	for _, f := range r.Faults {
		n += f
	}
	return n
}

// maxEvents ends a run that loops without making progress.
const maxEvents = 2_000_000

// run is one simulated run. It advances through the phases, and performs the checks at the end of each phase.
type run struct {
	*workload.Driver

	quietSince    Time          // when the last client stopped
	restarted     *cluster.Node // the node that is restarted while no client writes
	restartedLife uint32
	restartedAt   Time
	workloads     []workload.Workload
	drill         *drill.Drill // nil until the drill begins
	peer          *run         // nil unless the run has a mirror
	heldAt        Time         // when a healthy broker was last demoted during the permanent faults
	permanent     permanentStep
}

// workloads lists the constructors of all workloads. The order determines the sequence numbers of events, and therefore
// the outcome of every seed, so add new workloads only at the end.
var workloads = []func(*workload.Driver) workload.Workload{workload.VoterChanges, workload.Clients,
	workload.Transactions, workload.Admins, workload.Recovery, registry.New, share.New, streamsapp.New, tiered.New,
	workload.Healing, inuse.New, iceberg.New, oldermetadata.New, workload.QuorumMonitor}

// newRun connects the layers of a run.
func newRun(cfg cluster.Config) *run {
	w := &run{Driver: workload.NewDriver(inject.NewInjector(cluster.NewWorld(cfg)))}
	w.Phases = w
	for _, create := range workloads {
		w.workloads = append(w.workloads, create(w.Driver))
	}
	return w
}

// Run runs one seed to its end.
func Run(cfg cluster.Config) (result Result) {
	w := newRun(cfg)
	if w.Opt.Mirror.Enabled {
		w.addPeer()
		defer w.peer.Close()
	}
	defer func() {
		w.drill.Close()
		w.Close()
		if !cfg.Panic {
			if r := recover(); r != nil {
				w.Failure = &cluster.Failure{Outcome: cluster.Crash, Oracle: blame.Oracle(r), Found: fmt.Sprint(r)}
				w.Failure.Position = w.positionOfPanic()
				w.Note("world", "panic "+fmt.Sprint(r))
				result = w.result()
			}
		}
	}()
	if w.begin(); w.peer != nil {
		w.peer.begin()
	}
	for w.running() {
		next := w.nextToRun()
		e, ok := next.Heap.Pop()
		if !ok {
			w.Fail(cluster.Liveness, "progress",
				"the simulation is stuck: no events are pending, but the run has not finished")
			break
		}
		w.CaptureBefore(e.At)
		if w.Now = e.At; w.peer != nil {
			w.peer.CaptureBefore(e.At)
			w.peer.Now = e.At
		}
		if next.Events++; next.Events > maxEvents {
			w.Fail(cluster.Liveness, "progress", fmt.Sprintf("the run did not finish within %d events", maxEvents))
			break
		}
		if r := cfg.Record; r != nil && next == w {
			r.Times = append(r.Times, w.Now)
		}
		next.handle(&e)
	}
	w.CheckPartialHistory()
	return w.result()
}

func (w *run) result() Result {
	if w.peer != nil {
		w.closePeer()
	}
	w.FinishCapture()
	r := Result{Seed: w.Opt.Seed, Digest: w.Trace.Digest(), Events: w.Events, Faults: w.Counts, Virtual: w.Now,
		Marks: w.Marks, Decisions: w.Decisions, Silenced: w.Silenced}
	r.Acked, r.Read = w.Records.Count()
	r.Allowed, r.Judged, r.Known = w.Report()
	if f := w.Failure; f != nil {
		r.Outcome, r.Oracle, r.Found, r.Position = f.Outcome, f.Oracle, f.Found, f.Position
		if oracle.ClassOf(f.Oracle) == oracle.Simulator {
			r.Outcome = NoVerdict
		}
	}
	return r
}

func (w *run) begin() {
	o := w.Opt
	w.BeginHistory()
	w.Decisions = scenario.Edit{Ends: o.Safety, Clients: make([]scenario.ClientEdit, len(o.Clients))}
	w.Found()
	w.UseFirstBootFlags()
	for _, l := range w.workloads {
		l.Prepare()
	}
	if w.Cfg.Edit != nil {
		w.Decisions = w.Cfg.Edit.Clone()
		w.Decisions.Faults = nil
		for i := range w.Decisions.Clients {
			w.Decisions.Clients[i].Batches = nil
		}
		w.Edit()
	}
	if o.Settles > 0 {
		w.Settle()
	}
	if err := w.Nodes[0].LiveThrough(&o.Life); err != nil {
		w.Fail(cluster.Crash, "life", err.Error())
	}
	for _, n := range w.Nodes {
		w.After(n.StartsAfter(), cluster.Event{Kind: cluster.EvStart, Who: n.ID, Life: n.Life})
	}
	for _, l := range w.workloads {
		l.Start()
	}
	w.StartFaults()
	w.After(watchEvery, cluster.Event{Kind: cluster.EvWatch})
	w.After(w.Ends(), cluster.Event{Kind: cluster.EvPhase, N: uint64(cluster.PhaseDrain)})
}

// handle dispatches one event.
func (w *run) handle(e *cluster.Event) {
	switch e.Kind {
	case cluster.EvVoters:
		w.Voting.Handle(e)
	case cluster.EvWatch:
		w.watch()
	case cluster.EvQuiet:
		w.checkQuiet()
	case cluster.EvHealed:
		w.checkHealed()
	case cluster.EvPhase:
		w.Enter(cluster.Phase(e.N))
	default:
		if !w.HandleFault(e) {
			w.Dispatch(e)
		}
	}
}

// Enter begins a phase.
func (w *run) Enter(p cluster.Phase) {
	if p == cluster.PhaseDrain && w.beginRefusal() {
		return
	}
	if p == cluster.PhaseDrain && w.Opt.HalfDead.Kind != "" { // the drill is the whole run
		p = cluster.PhaseStop
	}
	if p == cluster.PhaseDone && w.Refusal != nil {
		w.judgeRefusal()
	}
	if p == cluster.PhaseStop && w.drill == nil {
		if w.drill = drill.Start(w.Injector); w.drill != nil {
			p = cluster.PhaseDrill
		}
	}
	if p == cluster.PhaseStop && w.Opt.RetriesLastFaults() && w.beginRefusal() {
		return
	}
	w.Phase = p
	w.Note("world", fmt.Sprintf("phase %d", p))
	switch p {
	case cluster.PhaseDrain:
		w.Healed = w.Now
		w.Opt.Calm()
		for _, n := range w.Nodes {
			n.Heal()
		}
		if !w.Alone() {
			w.HealNetwork()
		}
		if w.Opt.PermanentFaults {
			w.permanent = choosing
			w.checkPermanent()
		}
	case cluster.PhaseRead:
		w.stopWorkloads()
	case cluster.PhaseQuiet:
		w.startQuiesce()
	case cluster.PhaseStop:
		for _, n := range w.Nodes {
			n.Strike(scenario.CleanRestart)
		}
		w.After(cluster.DrainBound, cluster.Event{Kind: cluster.EvPhase, N: uint64(cluster.PhaseStuck)})
	case cluster.PhaseStuck:
		w.Fail(cluster.Liveness, "stop", "the simulated node was asked to shut down gracefully, but never finished")
	}
	for _, l := range w.workloads {
		l.Enter(p)
	}
}

func (w *run) stopWorkloads() {
	for _, l := range w.workloads {
		l.Stop()
	}
}

// pending describes the unfinished work of the first workload that has any, or of all workloads.
func (w *run) pending(all bool) (text string) {
	for _, l := range w.workloads {
		if text != "" && !all {
			break
		}
		if why := l.Pending(); why != "" {
			text += " " + why
		}
	}
	return text
}

// Check begins the next phase if the current one is complete, or fails the run if the phase is overdue.
func (w *run) Check() {
	if w.Phase != cluster.PhaseDrain && w.Phase != cluster.PhaseRead || w.Failure != nil {
		return
	}
	if w.permanent != noPermanentFaults || w.Now < w.Healed {
		return // see checkPermanent
	}
	late := w.Now > max(w.Healed, w.DemotedAt)+cluster.DrainBound
	pending := w.pending(late)
	done := pending == ""
	switch {
	case w.Failure != nil:
	// keep waiting; oracle L2 limits the wait
	case done && w.Phase == cluster.PhaseDrain && !w.Alone() &&
		(w.Unmended() != "" || w.AnyDegraded() || w.restartIdle()):
	case done && w.Phase == cluster.PhaseDrain:
		w.Enter(cluster.PhaseRead)
	case done:
		w.CheckHistory()
		for _, n := range w.Nodes {
			n.CheckFrames()
		}
		w.Enter(cluster.PhaseQuiet)
	case late && !w.Alone() && w.Exempt(w.OnlyHurtCopies(), mark.ExemptOnlyCopyCorrupt):
		w.stopWorkloads()
		w.Enter(cluster.PhaseStop)
	case late:
		w.Fail(cluster.Liveness, "drain", fmt.Sprintf("%s after the faults stopped, clients have not finished:%s",
			w.Now-w.Healed, pending))
	}
}

// The types that callers of Run need.
type (
	// Config is the input of a run.
	Config = cluster.Config
	// Outcome is how a run ended.
	Outcome = cluster.Outcome
)

// The outcomes of a run.
const (
	OK          = cluster.OK
	NoVerdict   = cluster.NoVerdict
	Crash       = cluster.Crash
	Liveness    = cluster.Liveness
	Correctness = cluster.Correctness
)
