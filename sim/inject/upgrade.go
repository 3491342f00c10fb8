package inject

import (
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

func (w *Injector) beginUpgrade() {
	for i, in := range w.Opt.Upgrade.Installs {
		w.At(cluster.Event{Kind: cluster.EvInstall, At: in.At, N: uint64(i)})
	}
	if w.Mixed() {
		w.After(w.Ends()+sessionResetDelay, cluster.Event{Kind: cluster.EvNewSessions})
	}
}

// sessionResetDelay is the time after the last fault by which all brokers have registered. It is shorter than the limit
// of oracle L5.
const sessionResetDelay = 3 * Second

// resetOldReleaseSessions resets, once, the connections from followers to leaders that run the earlier release. Such a
// leader learns about an idle partition only at the start of a fetch session, and forgets it if the follower registers
// again or an older fetch arrives late. A replica that is still out of sync afterwards has another cause, which the
// oracles report.
func (w *Injector) resetOldReleaseSessions() {
	for _, ch := range w.OpenLinks() {
		if l, ok := ch.End.(*cluster.PeerLane); ok && l.Lane.Fetches() && ch.Node.P != nil &&
			ch.Node.P.Core.Released() {
			ch.Reset(true)
		}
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
