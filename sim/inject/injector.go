package inject

import (
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs/memory"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Injector injects the faults of a run into its cluster.
type Injector struct {
	*cluster.World

	lastCoordinator map[cluster.CoordinatorClient]coordinatorTerm
	lateResponseRNG prng.Source
	raceRNG         prng.Source
	extraRNG        prng.Source // for the extra faults that reach a profile's minimum
	targetedRNG     prng.Source
	targets         []targetState  // one for each of Options.Aims
	lastTarget      int32          // the node that the last targeted fault hit
	deferred        scenarioDelays // the delays that take effect at Options.Settles
	deposed         deposedLeaderFault
	restoring       *restore // nil if no restore is in progress
	slowRestore     *restore // the last one whose voter has read its log slowly

	earlier map[nodeFile][]byte // see rememberFiles

	candidate *cluster.Node                  // see findCandidate
	nextRotAt Time                           // see zeroBatchAndCrash
	fetched   map[replicaEpoch]record.Offset // see trackProgress

	// OnProgressFell is called when a replica has reported a lower offset to the quorum leader. It may be nil.
	OnProgressFell func(leader *cluster.Node)

	firstBoot  *firstBoot // nil if the quorum is static, or if the voters profile manages it
	rollingOut bool

	Out       []record.NodeID  // the nodes that have a permanent fault
	permanent []permanentFault // one for each of Out
	unfenced  []record.NodeID  // the brokers that were active when Out was chosen
}

// NewInjector returns the injector of a cluster, and installs its hooks.
func NewInjector(world *cluster.World) *Injector {
	w := &Injector{World: world}
	w.FaultHooks = w
	return w
}

// StartFaults schedules the first fault of each kind, unless the run replays an edit.
func (w *Injector) StartFaults() {
	o := w.Opt
	w.lateResponseRNG = scenario.Source(o.Seed, scenario.ForRaces+1)
	w.raceRNG = scenario.Source(o.Seed, scenario.ForProvokedRace+1)
	w.targetedRNG, w.targets = scenario.Source(o.Seed, scenario.ForAims), make([]targetState, len(o.Aims))
	for k := range w.Faults {
		w.Faults[k] = scenario.Source(o.Seed, scenario.ForFault+scenario.Purpose(k))
		if w.Cfg.Edit == nil {
			w.NextFault(scenario.FaultKind(k))
		}
	}
	if w.extraRNG = scenario.Source(o.Seed, scenario.ForTopUp); o.Profile.FaultsLeast() > 0 && w.Cfg.Edit == nil {
		w.After(o.Safety/topUps, cluster.Event{Kind: cluster.EvTopUp})
	}
	w.beginUpgrade()
}

// HandleFault processes an event of the injector, and reports false for any other event.
func (w *Injector) HandleFault(e *cluster.Event) bool {
	switch e.Kind {
	case cluster.EvSettled:
		w.restoreDelays()
	case cluster.EvInstall:
		w.install(&w.Opt.Upgrade.Installs[e.N])
	case cluster.EvRoll:
		rolls(w.Nodes[e.Who])
	case cluster.EvFault:
		w.inject(scenario.FaultKind(e.N))
	case cluster.EvDeposed:
		w.keepLeaderIsolated()
	case cluster.EvAim:
		w.injectTargeted(w.Nodes[e.Who], w.Nodes[e.N])
	case cluster.EvTopUp:
		w.topUp()
	case cluster.EvReplay:
		w.replay(&w.Cfg.Edit.Faults[e.N])
	default:
		return false
	}
	return true
}

// DelaysStart implements cluster.FaultHooks.
func (w *Injector) DelaysStart(n *cluster.Node) bool {
	return w.delayStartIfDown(n) || w.awaitsDisk(n) || w.awaitsDir(n)
}

// BeforeRecovery implements cluster.FaultHooks.
func (w *Injector) BeforeRecovery(n *cluster.Node) {
	moveDirs(n)
	w.deleteIndexes(n)
	w.damageAtStart(n)
	w.rotBeforeRecovery(n)
	if w.firstBoot != nil {
		w.firstBoot.prepare(n)
	}
	w.whileStopped(n)
}

// Intercepts implements cluster.FaultHooks.
func (w *Injector) Intercepts(n *cluster.Node, ev *contract.Event) bool {
	return w.provokeBeforeStep(n, ev) || corruptUnreportedBatch(n, ev)
}

// AfterStep implements cluster.FaultHooks.
func (w *Injector) AfterStep(n *cluster.Node) {
	w.checkTriggers(n)
	w.provokeAfterStep(n)
	w.interruptCatchUp(n)
}

// AfterGroupStep implements cluster.FaultHooks.
func (w *Injector) AfterGroupStep(n *cluster.Node, ev *contract.Event) { w.markRaces(n, ev) }

// BeforeHandoverStep implements cluster.FaultHooks.
func (w *Injector) BeforeHandoverStep(n *cluster.Node) { targetHandover(n) }

// InterruptHandover implements cluster.FaultHooks.
func (w *Injector) InterruptHandover(n *cluster.Node) { interruptHandover(n) }

// AfterPowerLoss implements cluster.FaultHooks.
func (w *Injector) AfterPowerLoss(n *cluster.Node) { spoilAtLoss(n) }

// AfterRead implements cluster.FaultHooks.
func (w *Injector) AfterRead(n *cluster.Node, op memory.Op, p []byte) { mayRead(n, op, p) }
