package sim

import (
	"slices"

	"odradek/core"
	"odradek/core/contract"
	"odradek/sim/mark"
)

// In the profile upgrade every machine begins with a released main. Today's code is installed on one after
// another, and on some the release again.

// installed is what a machine knows of releases.
type installed struct {
	Upgraded bool // its next process is today's
	wasToday bool // such a one has booted on it
}

// Mixed reports whether a released main takes part in the world.
func (w *World) Mixed() bool { return w.Opt.Profile.Release != nil }

func (w *Injector) beginUpgrade() {
	for i, in := range w.Opt.Upgrade.Installs {
		w.At(Event{Kind: EvInstall, At: in.At, N: uint64(i)})
	}
	if w.Mixed() {
		w.After(w.Ends()+sessionsEnd, Event{Kind: EvNewSessions})
	}
}

// sessionsEnd is how long after the last fault all brokers have registered, and less than L5 waits.
const sessionsEnd = 3 * Second

// endReleasedSessions breaks the connections of followers to released leaders, once. Such a leader hears
// of an idle partition only when a session begins, and forgets that if the follower registers anew or an
// older fetch comes late. What is still out of sync afterwards has another cause, and is judged.
func (w *Injector) endReleasedSessions() {
	for _, ch := range w.OpenLinks() {
		if l, ok := ch.End.(*PeerLane); ok && l.Lane >= contract.LaneFetch && ch.Node.P != nil && ch.Node.P.Core.Released() {
			ch.Reset(true)
		}
	}
}

// install has a machine start with another release from now on. A process that is stopping stops first.
func (w *Injector) install(in *Install) {
	if w.Phase != PhaseSafety {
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

// newMachine makes what runs in the node's next process.
func (n *Node) newMachine() *machine {
	if !n.W.Mixed() || n.Upgraded {
		return todays(core.New())
	}
	m := &machine{}
	m.Core, m.Wire = n.W.Opt.Profile.Release.Start(n.wall)
	return m
}

// markReleases notes who runs beside whom, when a process has published metadata.
func (n *Node) markReleases() {
	released := n.P.Core.Released()
	if n.wasToday = n.wasToday || !released; released && n.wasToday {
		n.W.Reach(mark.WentBack)
	}
	if slices.ContainsFunc(n.W.Nodes, func(other *Node) bool {
		return other.P != nil && other.P.View.Image != nil && other.P.Core.Released() != released
	}) {
		n.W.Reach(mark.TwoReleases)
	}
}

// markCopied notes that a node of one release gets records from one of the other.
func (c *serverConn) markCopied(r *contract.Reply, extents [][]byte) {
	from, released := c.ch.From, c.n.P.Core.Released()
	if r.Fetch == nil || len(extents) == 0 || from == nil || c.ch.orphaned() || from.P.Core.Released() == released {
		return
	}
	switch {
	case c.ch.control && released:
		c.n.W.Reach(mark.ReleaseControls)
	case c.ch.control:
		c.n.W.Reach(mark.TodayControls)
	case released:
		c.n.W.Reach(mark.ReleaseLeads)
	default:
		c.n.W.Reach(mark.TodayLeads)
	}
}
