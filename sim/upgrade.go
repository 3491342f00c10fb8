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
	upgraded bool // its next process is today's
	wasToday bool // such a one has booted on it
}

// mixed reports whether a released main takes part in the world.
func (w *World) mixed() bool { return w.opt.Profile.Release != nil }

func (w *Injector) beginUpgrade() {
	for i, in := range w.opt.Upgrade.Installs {
		w.at(event{kind: evInstall, at: in.At, n: uint64(i)})
	}
	if w.mixed() {
		w.after(w.ends()+sessionsEnd, event{kind: evNewSessions})
	}
}

// sessionsEnd is how long after the last fault all brokers have registered, and less than L5 waits.
const sessionsEnd = 3 * Second

// endReleasedSessions breaks the connections of followers to released leaders, once. Such a leader hears
// of an idle partition only when a session begins, and forgets that if the follower registers anew or an
// older fetch comes late. What is still out of sync afterwards has another cause, and is judged.
func (w *Injector) endReleasedSessions() {
	for _, ch := range w.openLinks() {
		if l, ok := ch.end.(*peer); ok && l.lane >= contract.LaneFetch && ch.node.p != nil && ch.node.p.core.released() {
			ch.reset(true)
		}
	}
}

// install has a machine start with another release from now on. A process that is stopping stops first.
func (w *Injector) install(in *Install) {
	if w.phase != phaseSafety {
		return
	}
	n := w.nodes[in.Node]
	if n.upgraded = !in.Back; in.Back {
		w.note(n.name, "goes back to "+w.opt.Profile.Release.Commit())
	} else {
		w.note(n.name, "is upgraded")
	}
	n.strike(in.ends)
}

// newMachine makes what runs in the node's next process.
func (n *node) newMachine() *machine {
	if !n.w.mixed() || n.upgraded {
		return todays(core.New())
	}
	m := &machine{}
	m.Core, m.Wire = n.w.opt.Profile.Release.Start(n.wall)
	return m
}

// markReleases notes who runs beside whom, when a process has published metadata.
func (n *node) markReleases() {
	released := n.p.core.released()
	if n.wasToday = n.wasToday || !released; released && n.wasToday {
		n.w.reach(mark.WentBack)
	}
	if slices.ContainsFunc(n.w.nodes, func(other *node) bool {
		return other.p != nil && other.p.view.Image != nil && other.p.core.released() != released
	}) {
		n.w.reach(mark.TwoReleases)
	}
}

// markCopied notes that a node of one release gets records from one of the other.
func (c *serverConn) markCopied(r *contract.Reply, extents [][]byte) {
	from, released := c.ch.from, c.n.p.core.released()
	if r.Fetch == nil || len(extents) == 0 || from == nil || c.ch.orphaned() || from.p.core.released() == released {
		return
	}
	switch {
	case c.ch.control && released:
		c.n.w.reach(mark.ReleaseControls)
	case c.ch.control:
		c.n.w.reach(mark.TodayControls)
	case released:
		c.n.w.reach(mark.ReleaseLeads)
	default:
		c.n.w.reach(mark.TodayLeads)
	}
}
