package cluster

import "odradek/sim/scenario"

// This file applies the run's impairment to the disk and the inter-broker listener of a node.

const forever = Time(1 << 60)

// Impair begins the run's impairment on this node.
func (n *Node) Impair() {
	w := n.W
	n.Impairment, w.Healed = w.Opt.HalfDead.Kind, forever
	w.Note(n.Name, "fault "+string(n.Impairment))
	if n.Impairment == scenario.CutListener {
		w.HoldUp()
	}
}

// Repair ends the impairment. Hung operations continue, and the connections to a cut listener break.
func (n *Node) Repair() {
	w := n.W
	w.Note(n.Name, "the simulator ends the fault "+string(n.Impairment))
	for _, ch := range w.OpenLinks() {
		if ch.Node == n && ch.has(scenario.CutListener) {
			ch.Reset(true)
		}
	}
	for _, e := range n.hung {
		w.After(0, e)
	}
	n.Impairment, n.hung, w.Healed = "", nil, w.Now
}

func (ch *Channel) has(i scenario.Impairment) bool {
	return ch.Node.Impairment == i && ch.From != nil && !ch.control
}

func (d *LogDir) has(i scenario.Impairment) bool {
	dir := d.n.W.Opt.HalfDead.Dir
	return d.n.Impairment == i && (dir == scenario.AllDirs || dir == int(d.Dir.ID()))
}

// hangs reports whether an event of the directory must wait for Repair.
func (d *LogDir) hangs(k Kind) bool {
	switch k {
	case EvSyncStep, EvCommit, EvStore, EvTask, EvSwap:
		return d.has(scenario.HungSyncs) || d.has(scenario.HungWrites)
	}
	return d.has(scenario.HungWrites)
}

// slowness returns the extra delay of an event. Each durable operation is delayed once, whatever its number of steps.
func (d *LogDir) slowness(k Kind) Time {
	switch w := d.n.W; {
	case !d.has(scenario.SlowSyncs):
	case k == EvSyncEnd, k == EvStore, k == EvTask:
		return w.Opt.HalfDead.Delay
	case k == EvCommit && len(d.behind.commits) > 0:
		return max(d.behind.commits[0].began+w.Opt.HalfDead.Delay-w.Now, 0)
	}
	return 0
}
