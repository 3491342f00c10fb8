package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// topUps is in how many places of the safety phase the faults are counted. Each makes up for one.
const topUps = 100

// topUp lets one fault more happen if fewer have than are due. All are due some time before the end: one that waits for its occasion may have to be made up for.
func (w *Injector) topUp() {
	if w.Phase != cluster.PhaseSafety {
		return
	}
	w.After(w.Opt.Safety/topUps, cluster.Event{Kind: cluster.EvTopUp})
	due := Time(w.Opt.Profile.FaultsLeast()) * w.Now / (w.Opt.Safety * 3 / 4)
	had := Time(0)
	for _, n := range w.Counts {
		had += Time(n)
	}
	if had < due {
		w.fallBesides()
	}
}

// fallBesides draws a fault of the kinds that are on.
func (w *Injector) fallBesides() {
	var on []scenario.FaultKind
	for k := range w.Faults {
		if w.Opt.Faults[k] > 0 && !scenario.FaultKind(k).IsLast() {
			on = append(on, scenario.FaultKind(k))
		}
	}
	drawn := w.extraRNG.Drawn()
	b := w.RandomFaultParams(&w.extraRNG)
	k := scenario.Pick(&w.extraRNG, on...)
	w.RecordDecision(k, scenario.FromTopUp, drawn)
	w.applyAndCount(k, &b)
}

// What a kind draws may be little, and what it draws may find no occasion: no connection is open, no process runs. So that no seed of the standard profile is a quiet
// one, kinds that are on strike besides while fewer faults have happened than are due. These blows have a generator of their own: they shift no others.
