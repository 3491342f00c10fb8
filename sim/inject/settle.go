package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// rough is how network and disk are to be when the nodes have found one another.
type rough struct {
	network    simnet.Weather
	disk, core scenario.Delays
}

func (w *Injector) Settle() {
	o := w.Opt
	w.rough = rough{o.Network, o.Disk, o.Core}
	o.Calm()
	w.After(o.Settles, cluster.Event{Kind: cluster.EvSettled})
}

func (w *Injector) settled() {
	if w.Phase == cluster.PhaseSafety {
		w.Opt.Network, w.Opt.Disk, w.Opt.Core = w.rough.network, w.rough.disk, w.rough.core
	}
}
