package inject

import (
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Edit changes the options as the edit says, and has its faults fall. The options are this run's own, but for
// what their slices hold.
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

// Ends is when faults stop.
func (w *Injector) Ends() Time {
	if w.Cfg.Edit == nil {
		return w.Opt.Safety
	}
	return min(w.Opt.Safety, w.Cfg.Edit.Ends)
}

// replay lets a fault of the edit fall as it did: from the same place of its generator, with the same draws.
func (w *Injector) replay(b *scenario.Blow) {
	k := scenario.FaultKind(b.Kind)
	switch {
	case w.Phase != cluster.PhaseSafety:
	case b.From == scenario.FromTopUp:
		w.more.Seek(b.Drawn)
		w.fallBesides()
	case b.From == scenario.FromAim:
		w.aimed.Seek(b.Drawn)
		w.fallAimed(w.Nodes[b.Node], w.Nodes[b.Other])
	case b.From == scenario.FromStart:
		w.Faults[k].Seek(b.Drawn)
		w.Nodes[b.Node].CutSoon()
	default:
		w.Faults[k].Seek(b.Drawn)
		w.fall(k)
	}
}
