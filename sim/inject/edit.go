package inject

import (
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Edit applies Config.Edit, the list of recorded decisions to replay, to the options. It also schedules the faults in
// that list. The run has its own copy of the options, but shares the contents of their slices.
func (w *Injector) Edit() {
	e := w.Cfg.Edit
	if err := e.Check(w.Opt); err != nil {
		w.Fail(cluster.Crash, "edit", err.Error())
		return
	}
	if e.CalmNet {
		w.Opt.CalmNetwork()
		w.Opt.Network.Cut = 0
	}
	if e.CalmHD {
		w.Opt.CalmDisk()
	}
	for _, k := range scenario.LastFaults {
		if !slices.ContainsFunc(e.Faults, func(b scenario.Blow) bool { return scenario.FaultKind(b.Kind) == k }) {
			w.Opt.Faults[k] = 0
		}
	}
	for i := range e.Faults {
		if b := &e.Faults[i]; b.From != scenario.FromEnd {
			w.At(cluster.Event{Kind: cluster.EvReplay, At: b.At, N: uint64(i)})
		}
	}
}

// Ends returns the time at which fault injection stops.
func (w *Injector) Ends() Time {
	if w.Cfg.Edit == nil {
		return w.Opt.Safety
	}
	return min(w.Opt.Safety, w.Cfg.Edit.Ends)
}

// replay injects a recorded fault. It first moves the fault's PRNG to the recorded position, so that the fault gets the
// same parameters.
func (w *Injector) replay(b *scenario.Blow) {
	k := scenario.FaultKind(b.Kind)
	switch {
	case w.Phase != cluster.PhaseSafety:
	case b.From == scenario.FromTopUp:
		w.extraRNG.Seek(b.Drawn)
		w.fallBesides()
	case b.From == scenario.FromAim:
		w.targetedRNG.Seek(b.Drawn)
		w.injectTargeted(w.Nodes[b.Node], w.Nodes[b.Other])
	case b.From == scenario.FromStart:
		w.Faults[k].Seek(b.Drawn)
		w.Nodes[b.Node].CutSoon()
	default:
		w.Faults[k].Seek(b.Drawn)
		w.fire(k)
	}
}
