package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

func (w *Injector) beginUpgrade() {
	for i, in := range w.Opt.Upgrade.Installs {
		w.At(cluster.Event{Kind: cluster.EvInstall, At: in.At, N: uint64(i)})
	}
}

// install switches a node to the other release, which takes effect when its process restarts. A shutdown in progress
// completes first.
func (w *Injector) install(in *scenario.Install) {
	if w.Phase != cluster.PhaseSafety {
		return
	}
	n := w.Nodes[in.Node]
	if n.Upgraded = !in.Back; in.Back {
		w.Note(n.Name, "goes back to "+w.Opt.Profile.Release.Commit())
	} else {
		w.Note(n.Name, "is upgraded")
	}
	n.Strike(in.Ends)
}

// In the upgrade profile, every node starts with an earlier release. The injector upgrades the nodes to the current
// code one by one, and downgrades some of them again.
