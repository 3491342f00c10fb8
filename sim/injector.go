package sim

import (
	"odradek/core/contract"
	"odradek/core/prng"
	"odradek/disk/vfs/memory"
)

// Injector injects the faults of a run into its cluster.
type Injector struct {
	*World

	answeredBy map[clientAt]reign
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
	w.faultHooks = w
	return w
}

// startFaults schedules the first fault of each kind, unless the run replays an edit.
func (w *Injector) startFaults() {
	o := w.opt
	w.lateAnswer = source(o.Seed, forRaces+1)
	w.aimed, w.aims = source(o.Seed, forAims), make([]aiming, len(o.Aims))
	for k := range w.faults {
		w.faults[k] = source(o.Seed, forFault+purpose(k))
		if w.cfg.Edit == nil {
			w.nextFault(faultKind(k))
		}
	}
	if w.more = source(o.Seed, forTopUp); o.Profile.faultsLeast() > 0 && w.cfg.Edit == nil {
		w.after(o.Safety/topUps, event{kind: evTopUp})
	}
	w.beginUpgrade()
}

// handleFault processes an event of the injector, and reports false for any other event.
func (w *Injector) handleFault(e *event) bool {
	switch e.kind {
	case evSettled:
		w.settled()
	case evInstall:
		w.install(&w.opt.Upgrade.Installs[e.n])
	case evNewSessions:
		w.endReleasedSessions()
	case evRoll:
		rolls(w.nodes[e.who])
	case evFault:
		w.inject(faultKind(e.n))
	case evDeposed:
		w.staysDeposed()
	case evAim:
		w.fallAimed(w.nodes[e.who], w.nodes[e.n])
	case evTopUp:
		w.topUp()
	case evReplay:
		w.replay(&w.cfg.Edit.Faults[e.n])
	default:
		return false
	}
	return true
}

// DelaysStart implements cluster.FaultHooks.
func (w *Injector) DelaysStart(n *node) bool { return w.awaitsDisk(n) || w.awaitsDir(n) }

// BeforeRecovery implements cluster.FaultHooks.
func (w *Injector) BeforeRecovery(n *node) {
	tidied(n)
	w.bared(n)
}

// Intercepts implements cluster.FaultHooks.
func (w *Injector) Intercepts(n *node, ev *contract.Event) bool { return aimAtTail(n, ev) }

// AfterStep implements cluster.FaultHooks.
func (w *Injector) AfterStep(n *node) { w.takeAim(n) }

// AfterGroupStep implements cluster.FaultHooks.
func (w *Injector) AfterGroupStep(n *node, ev *contract.Event) { w.noteRaces(n, ev) }

// BeforeHandoverStep implements cluster.FaultHooks.
func (w *Injector) BeforeHandoverStep(n *node) { aimAtHandover(n) }

// InterruptHandover implements cluster.FaultHooks.
func (w *Injector) InterruptHandover(n *node) { handoverBlow(n) }

// AfterPowerLoss implements cluster.FaultHooks.
func (w *Injector) AfterPowerLoss(n *node) { spoilAtLoss(n) }

// AfterRead implements cluster.FaultHooks.
func (w *Injector) AfterRead(n *node, op memory.Op, p []byte) { mayRead(n, op, p) }
