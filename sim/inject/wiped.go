package inject

import (
	"slices"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
	"odradek/sim/simnet"
)

// The disk of a node comes back empty while it is down. What was promised must outlive that: it happens when the others can do without what the node had, and the node waits for it.

const (
	diskWait = 4 * Second // how long a node waits for its new disk
	diskLook = 200 * Millisecond
)

// LosesDisk ends a node whose disk is to be replaced.
func LosesDisk(n *cluster.Node) bool {
	if n.P == nil || !n.P.Booted || !spared(n) {
		return false
	}
	n.DiskBy = n.W.Now + diskWait
	n.LosePower()
	n.Down("and waits for another disk")
	return true
}

// awaitsDisk reports whether the node starts later, for want of a disk. If the others cannot do without the old one for too long, or faults have stopped, it keeps that.
func (w *Injector) awaitsDisk(n *cluster.Node) bool {
	switch {
	case n.DiskBy == 0:
		return false
	case w.Phase != cluster.PhaseSafety || w.Now >= n.DiskBy:
	case w.Membership != nil && w.Membership.Swaps(n):
	case w.Membership == nil && w.spares(n) && w.outOfSync(n) && w.SparesCopies(n):
		replaceDisk(n)
	default:
		w.After(diskLook, cluster.Event{Kind: cluster.EvStart, Who: n.ID, Life: n.Life})
		return true
	}
	n.DiskBy = 0
	return false
}

// spared reports whether the others may come to do without a node: not while another one waits for the same, nor if without it there is no majority.
func spared(n *cluster.Node) bool {
	if n.W.Opt.Nodes[n.ID].Voter && len(n.W.Voters()) < 3 {
		return false
	}
	return !slices.ContainsFunc(n.W.Nodes, func(o *cluster.Node) bool { return o.DiskBy > 0 || o.DirBy > 0 })
}

// wipe empties a directory of a stopped node. It first syncs what other programs have changed since the node stopped.
func wipe(n *cluster.Node, path string) error {
	if n.Disk.Pending() > 0 {
		asAnotherProcess(n, n.Disk.Mount().SyncAll)
	}
	return n.Disk.Wipe(path)
}

func replaceDisk(n *cluster.Node) {
	n.W.Quorum.DiskLost(n.Self())
	n.Back, n.Wiped = nil, true
	n.W.Restored(n, nil)
	if err := wipe(n, ""); err != nil {
		n.W.Fail(cluster.Crash, "tidied", err.Error())
		return
	}
	n.W.Replicas.PowerLost(n.Self())
	n.W.Note(n.Name, "has an empty disk")
	n.W.Replicas.DiskLost(n.Self(), n.W.Replicas.On(n.Self()))
	n.Logs.DiskLost()
	n.W.Reach(mark.VoterWiped)
	if n.W.Opt.Profile.Replicates() {
		n.W.Reach(mark.ReplicaWiped)
	}
}

// outOfSync reports whether the others have all that a node's replicas have promised: its broker is fenced, and it is in no ISR and no ELR, and led nothing last.
func (w *Injector) outOfSync(n *cluster.Node) bool {
	if w.Opt.Profile.MetadataOnly() {
		return true // what its partitions hold is no client's
	}
	return w.sparesReplicas(n, func(*image.Topic, int) bool { return true })
}

// sparesReplicas reports whether a node's broker is fenced, and cannot lead any partition whose replica would be lost.
func (w *Injector) sparesReplicas(n *cluster.Node, lost func(t *image.Topic, partition int) bool) bool {
	if w.Newest == nil || w.undecided() || StillHeard(n) || w.otherIsOutdated(n) {
		return false
	}
	if b, known := w.Newest.Broker(n.Self()); !known || !b.Fenced { // one that is not known may be about to be
		return false
	}
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			if slices.Contains(slices.Concat(p.Isr, p.Elr, p.LastKnownElr), n.Self()) && lost(t, i) {
				return false
			}
		}
	}
	return true
}

// otherIsOutdated reports whether another node has been restored and has not caught up. The metadata does not show
// which records it lacks, so this node may have their last copy.
func (w *Injector) otherIsOutdated(n *cluster.Node) bool {
	return slices.ContainsFunc(w.Nodes, func(o *cluster.Node) bool { return o != n && len(o.Outdated) > 0 })
}

// undecided reports whether a voter has records of which nobody has heard yet that they are committed: one may unfence the broker whose disk is lost.
func (w *Injector) undecided() bool {
	return slices.ContainsFunc(w.Voters(),
		func(v *cluster.Node) bool { return w.Quorum.EndOf(v.Self()) > w.Newest.Offset()+1 })
}

// StillHeard reports whether a node that is down has a connection to another one that may bring that a heartbeat yet, and unfence the broker whose disk is lost.
func StillHeard(n *cluster.Node) bool {
	return slices.ContainsFunc(n.W.Links, func(ch *cluster.Channel) bool {
		return ch.From == n && ch.Taken && ch.Node.P != nil && ch.Life == ch.Node.Life && !ch.Net.Gone(simnet.Server)
	})
}

// darken takes the power from all nodes at once.
func (w *Injector) darken() bool {
	for _, n := range w.Nodes {
		if n.P == nil { // a machine that is starting relies on nothing but the platter
			n.LosePower()
			n.Cut = false
			continue
		}
		n.Strike(scenario.PowerLoss)
	}
	w.Reach(mark.Dark)
	return true
}

// spares reports whether the quorum can do without a node's memory, if it is a voter: every other one runs in the epoch of a leader that is not this node and has all that is
// committed on its disk, and all that this one has said to have, so that neither a vote that is forgotten nor a record that is lost can count.
func (w *Injector) spares(n *cluster.Node) bool {
	if !w.Opt.Nodes[n.ID].Voter {
		return true
	}
	leaders, others := 0, 0
	for _, v := range w.Voters() {
		if v == n {
			continue
		}
		if !w.mayAbstain(v) { // it counts as restored until it is ready
			others++
		}
		if v.P == nil || !v.P.Booted {
			return false
		}
		q := v.Quorum()
		if q.Epoch < w.Quorum.EpochOf(n.Self()) || q.Epoch != w.Quorum.Epoch() ||
			!w.Quorum.Replaces(v.Self(), n.Self()) {
			return false
		}
		if cluster.Leads(&q) {
			leaders++
		}
	}
	return leaders == 1 && others > 0 && others >= len(w.Voters())/2+1
}

// Abstaining counts the voters that got an empty disk and may not have caught up. They do not vote
// once they learn that the cluster knew them, so a majority must exist without them.
func (w *Injector) Abstaining() (count int) {
	for _, v := range w.Voters() {
		if w.mayAbstain(v) {
			count++
		}
	}
	return count
}

func (w *Injector) mayAbstain(v *cluster.Node) bool {
	_, err := v.Disk.Peek(evidence.ConflictFile)
	return err == nil || v.Wiped && w.Newest != nil &&
		(w.Quorum.EndOf(v.Self()) <= w.Newest.Offset() || !cluster.RegisteredSinceWipe(v))
}
