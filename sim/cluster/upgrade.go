package cluster

import (
	"slices"

	"odradek/core"
	"odradek/core/contract"
	"odradek/sim/mark"
)

// installed is what a machine knows of releases.
type installed struct {
	Upgraded bool // its next process is today's
	wasToday bool // such a one has booted on it
}

// Mixed reports whether a released main takes part in the world.
func (w *World) Mixed() bool { return w.Opt.Profile.Release != nil }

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
