package inject

import (
	"fmt"

	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// CutBetween has nothing reach node b from node a before a time.
func (w *Injector) CutBetween(a, b int, until Time) {
	if a != b {
		w.Cuts[a][b] = max(w.Cuts[a][b], until)
	}
}

// Isolate cuts a node off from all others; its clients reach it.
func (w *Injector) Isolate(n *cluster.Node, d Time) bool {
	for i := range w.Nodes {
		w.CutBetween(int(n.ID), i, w.Now+d)
		w.CutBetween(i, int(n.ID), w.Now+d)
	}
	w.HoldUp()
	return true
}

// split parts the nodes into two halves that do not reach one another.
func (w *Injector) split(rng *prng.Source, d Time) bool {
	side := make([]int, len(w.Nodes))
	text := "split"
	for i := range side {
		side[i] = rng.IntN(2)
		text += fmt.Sprintf(" n%d:%d", i, side[i])
	}
	for i := range w.Nodes {
		for j := range w.Nodes {
			if side[i] != side[j] {
				w.CutBetween(i, j, w.Now+d)
			}
		}
	}
	w.Note("world", text)
	w.HoldUp()
	return true
}

// cutOneWay has nothing reach one node from another; the other way all is well.
func (w *Injector) cutOneWay(n *cluster.Node, draw int, d Time) bool {
	to := (int(n.ID) + 1 + draw%(len(w.Nodes)-1)) % len(w.Nodes)
	w.CutBetween(int(n.ID), to, w.Now+d)
	w.Note(n.Name, fmt.Sprintf("does not reach n%d", to))
	w.HoldUp()
	return true
}

// roll restarts one node after another in order.
func (w *Injector) roll(b *cluster.Strike) bool {
	gap := b.Size + Time(b.Small)*20*Millisecond
	for i := range w.Nodes {
		n := w.Nodes[(int(b.N.ID)+i)%len(w.Nodes)]
		w.After(Time(i)*gap, cluster.Event{Kind: cluster.EvRoll, Who: n.ID})
	}
	return true
}

// rolls restarts a node, if faults still happen.
func rolls(n *cluster.Node) {
	if n.W.Phase == cluster.PhaseSafety {
		n.Strike(scenario.CleanRestart)
	}
}

// mend ends all cuts. A connection that was to be held up for long breaks: nothing can tell it that the way is free.
func (w *Injector) MendWays() {
	for i := range w.Cuts {
		clear(w.Cuts[i])
	}
	w.LossyUntil = 0
	for _, ch := range w.Links {
		ch.PassProbes()
	}
	for _, ch := range w.OpenLinks() {
		if ch.From != nil {
			ch.Reset(true)
		}
	}
}

// Rejoin ends the isolation of one node. Its connections to other nodes break, as in MendWays.
func (w *Injector) Rejoin(n *cluster.Node) {
	for i := range w.Nodes {
		w.Cuts[n.ID][i], w.Cuts[i][n.ID] = 0, 0
	}
	for _, ch := range w.OpenLinks() {
		if ch.From != nil && (ch.From == n || ch.Node == n) {
			ch.Reset(true)
		}
	}
}
