package sim

import (
	"slices"

	"odradek/core/evidence"
	"odradek/sim/mark"
	"odradek/sim/simnet"
)

// The disk of a node comes back empty while it is down. What was promised must outlive that: it happens when the others can do without what the node had, and the node waits for it.

const (
	diskWait = 4 * Second // how long a node waits for its new disk
	diskLook = 200 * Millisecond
)

// losesDisk ends a node whose disk is to be replaced.
func losesDisk(n *node) bool {
	if n.p == nil || !n.p.booted || !spared(n) {
		return false
	}
	n.diskBy = n.w.now + diskWait
	n.losePower()
	n.down("and waits for another disk")
	return true
}

// awaitsDisk reports whether the node starts later, for want of a disk. If the others cannot do without the old one for too long, or faults have stopped, it keeps that.
func (w *Injector) awaitsDisk(n *node) bool {
	switch {
	case n.diskBy == 0:
		return false
	case w.phase != phaseSafety || w.now >= n.diskBy:
	case w.membership != nil && w.membership.swaps(n):
	case w.membership == nil && w.spares(n) && w.outOfSync(n) && w.sparesCopies(n):
		replaceDisk(n)
	default:
		w.after(diskLook, event{kind: evStart, who: n.id, life: n.life})
		return true
	}
	n.diskBy = 0
	return false
}

// spared reports whether the others may come to do without a node: not while another one waits for the same, nor if without it there is no majority.
func spared(n *node) bool {
	if n.w.opt.Nodes[n.id].Voter && len(n.w.voters()) < 3 {
		return false
	}
	return !slices.ContainsFunc(n.w.nodes, func(o *node) bool { return o.diskBy > 0 || o.dirBy > 0 })
}

func replaceDisk(n *node) {
	n.w.quorum.DiskLost(n.self())
	n.back, n.wiped = nil, true
	if err := n.disk.Wipe(""); err != nil {
		n.w.fail(Crash, "wipe", err.Error())
		return
	}
	n.w.replicas.PowerLost(n.self())
	n.w.note(n.name, "has an empty disk")
	n.w.replicas.DiskLost(n.self(), n.w.replicas.On(n.self()))
	n.logs.DiskLost()
	n.w.reach(mark.VoterWiped)
	if n.w.opt.Profile.replicates() {
		n.w.reach(mark.ReplicaWiped)
	}
}

// outOfSync reports whether the others have all that a node's replicas have promised: its broker is fenced, and it is in no ISR and no ELR, and led nothing last.
func (w *Injector) outOfSync(n *node) bool {
	if w.opt.Profile.metadataOnly() {
		return true // what its partitions hold is no client's
	}
	if w.newest == nil || w.undecided() || stillHeard(n) {
		return false
	}
	if b, known := w.newest.Broker(n.self()); !known || !b.Fenced { // one that is not known may be about to be
		return false
	}
	for t := range w.newest.Topics() {
		for _, p := range t.Partitions {
			if slices.Contains(p.Isr, n.self()) || slices.Contains(p.Elr, n.self()) || slices.Contains(p.LastKnownElr, n.self()) {
				return false
			}
		}
	}
	return true
}

// undecided reports whether a voter has records of which nobody has heard yet that they are committed: one may unfence the broker whose disk is lost.
func (w *Injector) undecided() bool {
	return slices.ContainsFunc(w.voters(), func(v *node) bool { return w.quorum.EndOf(v.self()) > w.newest.Offset()+1 })
}

// stillHeard reports whether a node that is down has a connection to another one that may bring that a heartbeat yet, and unfence the broker whose disk is lost.
func stillHeard(n *node) bool {
	return slices.ContainsFunc(n.w.links, func(ch *channel) bool {
		return ch.from == n && ch.taken && ch.node.p != nil && ch.life == ch.node.life && !ch.net.Gone(simnet.Server)
	})
}

// darken takes the power from all nodes at once.
func (w *Injector) darken() bool {
	for _, n := range w.nodes {
		if n.p == nil { // a machine that is starting relies on nothing but the platter
			n.losePower()
			n.cut = false
			continue
		}
		n.strike(powerLoss)
	}
	w.reach(mark.Dark)
	return true
}

// spares reports whether the quorum can do without a node's memory, if it is a voter: every other one runs in the epoch of a leader that is not this node and has all that is
// committed on its disk, and all that this one has said to have, so that neither a vote that is forgotten nor a record that is lost can count.
func (w *Injector) spares(n *node) bool {
	if !w.opt.Nodes[n.id].Voter {
		return true
	}
	leaders, others := 0, 0
	for _, v := range w.voters() {
		if v == n {
			continue
		}
		others++
		if v.p == nil || !v.p.booted {
			return false
		}
		q := v.quorum()
		if q.Epoch < w.quorum.EpochOf(n.self()) || q.Epoch != w.quorum.Epoch() ||
			!w.quorum.Replaces(v.self(), n.self()) {
			return false
		}
		if leads(&q) {
			leaders++
		}
	}
	return leaders == 1 && others > 0 && others >= len(w.voters())/2+1
}

// abstaining counts the voters that got an empty disk and may not have caught up. They do not vote
// once they learn that the cluster knew them, so a majority must exist without them.
func (w *Injector) abstaining() (count int) {
	for _, v := range w.voters() {
		_, err := v.disk.Peek(evidence.ConflictFile)
		if err == nil || v.wiped && w.newest != nil && w.quorum.EndOf(v.self()) <= w.newest.Offset() {
			count++
		}
	}
	return count
}
