package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// scenarioDelays are the network and disk delays of a scenario. The injector withholds them until the nodes have had
// time to form a cluster.
type scenarioDelays struct {
	network    simnet.Weather
	disk, core scenario.Delays
}

// Settle removes the scenario's network and disk delays until the time Options.Settles.
func (w *Injector) Settle() {
	o := w.Opt
	w.deferred = scenarioDelays{o.Network, o.Disk, o.Core}
	o.Calm()
	w.After(o.Settles, cluster.Event{Kind: cluster.EvSettled})
}

func (w *Injector) restoreDelays() {
	if w.Phase == cluster.PhaseSafety {
		w.Opt.Network, w.Opt.Disk, w.Opt.Core = w.deferred.network, w.deferred.disk, w.deferred.core
	}
}
