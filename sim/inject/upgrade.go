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
		w.After(w.Ends()+sessionsEnd, cluster.Event{Kind: cluster.EvNewSessions})
	}
}

// sessionsEnd is how long after the last fault all brokers have registered, and less than L5 waits.
const sessionsEnd = 3 * Second

// endReleasedSessions breaks the connections of followers to released leaders, once. Such a leader hears
// of an idle partition only when a session begins, and forgets that if the follower registers anew or an
// older fetch comes late. What is still out of sync afterwards has another cause, and is judged.
func (w *Injector) endReleasedSessions() {
	for _, ch := range w.OpenLinks() {
		if l, ok := ch.End.(*cluster.PeerLane); ok && l.Lane.Fetches() && ch.Node.P != nil &&
			ch.Node.P.Core.Released() {
			ch.Reset(true)
		}
	}
}

// install has a machine start with another release from now on. A process that is stopping stops first.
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

// In the profile upgrade every machine begins with a released main. Today's code is installed on one after
// another, and on some the release again.
