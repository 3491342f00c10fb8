package sim

import (
	"odradek/core/contract"
	"odradek/core/prng"
	"odradek/disk/vfs/memory"
)

// Injector injects the faults of a run into its cluster.
type Injector struct {
	*World

	answeredBy map[ClientAt]reign
	lateAnswer prng.Source
	more       prng.Source // topUp
	aimed      prng.Source
	aims       []aiming // by Options.Aims
	lastHit    int32    // the node that an aimed blow hit last
	rough      rough    // until Options.Settles
	deposed    deposed
}

// NewInjector returns the injector of a cluster, and installs its hooks.
func NewInjector(world *World) *Injector {
	w := &Injector{World: world}
	w.FaultHooks = w
	return w
}

// StartFaults schedules the first fault of each kind, unless the run replays an edit.
func (w *Injector) StartFaults() {
	o := w.Opt
	w.lateAnswer = Source(o.Seed, ForRaces+1)
	w.aimed, w.aims = Source(o.Seed, ForAims), make([]aiming, len(o.Aims))
	for k := range w.Faults {
		w.Faults[k] = Source(o.Seed, ForFault+Purpose(k))
		if w.Cfg.Edit == nil {
			w.NextFault(FaultKind(k))
		}
	}
	if w.more = Source(o.Seed, ForTopUp); o.Profile.FaultsLeast() > 0 && w.Cfg.Edit == nil {
		w.After(o.Safety/topUps, Event{Kind: EvTopUp})
	}
	w.beginUpgrade()
}

// HandleFault processes an event of the injector, and reports false for any other event.
func (w *Injector) HandleFault(e *Event) bool {
	switch e.Kind {
	case EvSettled:
		w.settled()
	case EvInstall:
		w.install(&w.Opt.Upgrade.Installs[e.N])
	case EvNewSessions:
		w.endReleasedSessions()
	case EvRoll:
		rolls(w.Nodes[e.Who])
	case EvFault:
		w.inject(FaultKind(e.N))
	case EvDeposed:
		w.staysDeposed()
	case EvAim:
		w.fallAimed(w.Nodes[e.Who], w.Nodes[e.N])
	case EvTopUp:
		w.topUp()
	case EvReplay:
		w.replay(&w.Cfg.Edit.Faults[e.N])
	default:
		return false
	}
	return true
}

// DelaysStart implements cluster.FaultHooks.
func (w *Injector) DelaysStart(n *Node) bool { return w.awaitsDisk(n) || w.awaitsDir(n) }

// BeforeRecovery implements cluster.FaultHooks.
func (w *Injector) BeforeRecovery(n *Node) {
	tidied(n)
	w.bared(n)
}

// Intercepts implements cluster.FaultHooks.
func (w *Injector) Intercepts(n *Node, ev *contract.Event) bool { return aimAtTail(n, ev) }

// AfterStep implements cluster.FaultHooks.
func (w *Injector) AfterStep(n *Node) { w.takeAim(n) }

// AfterGroupStep implements cluster.FaultHooks.
func (w *Injector) AfterGroupStep(n *Node, ev *contract.Event) { w.noteRaces(n, ev) }

// BeforeHandoverStep implements cluster.FaultHooks.
func (w *Injector) BeforeHandoverStep(n *Node) { aimAtHandover(n) }

// InterruptHandover implements cluster.FaultHooks.
func (w *Injector) InterruptHandover(n *Node) { handoverBlow(n) }

// AfterPowerLoss implements cluster.FaultHooks.
func (w *Injector) AfterPowerLoss(n *Node) { spoilAtLoss(n) }

// AfterRead implements cluster.FaultHooks.
func (w *Injector) AfterRead(n *Node, op memory.Op, p []byte) { mayRead(n, op, p) }
