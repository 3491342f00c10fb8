package cluster

import (
	"slices"

	"odradek/core"
	"odradek/core/contract"
	"odradek/sim/mark"
)

// installedRelease records which release a node runs.
type installedRelease struct {
	Upgraded   bool // its next process runs the current source tree
	ranCurrent bool // a process with the current source tree has already run on this node
}

// Mixed reports whether an earlier release takes part in the run.
func (w *World) Mixed() bool { return w.Opt.Profile.Release != nil }

// newMachine creates the core for the node's next process.
func (n *Node) newMachine() *machine {
	if !n.W.Mixed() || n.Upgraded {
		return newCurrentMachine(core.New())
	}
	m := &machine{}
	m.Core, m.Wire = n.W.Opt.Profile.Release.Start(n.wall)
	return m
}

// markReleases records the coverage marks for rollbacks and mixed versions, after a process has published metadata.
func (n *Node) markReleases() {
	released := n.P.Core.Released()
	if n.ranCurrent = n.ranCurrent || !released; released && n.ranCurrent {
		n.W.Reach(mark.WentBack)
	}
	if slices.ContainsFunc(n.W.Nodes, func(other *Node) bool {
		return other.P != nil && other.P.View.Image != nil && other.P.Core.Released() != released
	}) {
		n.W.Reach(mark.TwoReleases)
	}
}

// markCopied records the coverage marks for replication between nodes of different releases.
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
