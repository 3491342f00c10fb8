package sim

import (
	"fmt"
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/workload"
)

// In some runs, only a sufficient set of nodes stays healthy after the fault phase. These nodes must take over, and the
// workloads must finish without the others (oracle permanent). The run then continues with all nodes.

// permanentStep is how far a run has progressed through its permanent faults.
type permanentStep uint8

const (
	noPermanentFaults permanentStep = iota // the run has none, or they have ended
	choosing                               // the cluster still needs every node
	failingOver                            // the healthy nodes take over
	working                                // the workloads run on the healthy nodes
)

// checkPermanent advances a run with permanent faults. It is called periodically after the fault phase.
func (w *run) checkPermanent() {
	if w.permanent == choosing {
		switch {
		case w.BeginPermanentFaults():
			w.permanent, w.Healed = failingOver, w.Now
		case !w.AnyDegraded() && w.Unmended() == "", w.Now > w.Healed+fullBound:
			w.permanent = noPermanentFaults
		}
	}
	if w.permanent < failingOver {
		return
	}
	w.RenewPermanentFaults()
	if !w.StillSuffices() {
		w.endPermanent(mark.PermanentInsufficient)
		return
	}
	why, bound := w.describeQuorum(), workload.LeaderBound
	switch {
	case why != "":
	case w.permanent == failingOver:
		why, bound = w.describeFailover(), fullBound
		for d := range w.Fitness().Demoted.All() {
			if !slices.Contains(w.Out, d.Broker) {
				w.heldAt = w.Now
			}
		}
		bound += max(w.heldAt-w.Healed, 0)
	default:
		why, bound = w.pending(w.Now > w.Healed+cluster.DrainBound), cluster.DrainBound
	}
	switch {
	case why == "" && w.permanent == failingOver:
		w.Note("world", "the healthy nodes have taken over")
		w.permanent, w.Healed = working, w.Now
		w.RepeatWork()
	case why == "":
		w.endPermanent(mark.PermanentSurvived)
	case w.Now > w.Healed+bound:
		w.Fail(cluster.Liveness, "permanent", fmt.Sprintf("the nodes with the IDs %v have permanent faults, and the "+
			"others suffice, but after %s:%s", w.Out, w.Now-w.Healed, why))
		w.endPermanent(mark.PermanentSurvived) // the run continues if the oracle is silenced
	}
}

func (w *run) endPermanent(outcome mark.Mark) {
	w.Reach(outcome)
	w.permanent = noPermanentFaults
	w.EndPermanentFaults()
}

// describeQuorum describes what the quorum must still do to work without the nodes that are out, or returns "".
func (w *run) describeQuorum() string {
	if leader := w.QuorumLeader(); leader == nil || w.IsOut(leader) || !leader.Quorum().Active {
		return " no healthy node is the active controller: " + w.States()
	}
	for _, n := range w.Voters() {
		if !w.IsOut(n) || n.Forked || n.P == nil || !n.P.Booted || n.PausedUntil > w.Now {
			continue
		}
		if q := n.Quorum(); cluster.Leads(&q) {
			return " " + n.Name + " has lost its majority, but has not resigned as quorum leader: " + w.States()
		}
	}
	return ""
}

// describeFailover describes a broker or partition that is not yet in its final state, or returns "".
func (w *run) describeFailover() string {
	for _, n := range w.Nodes {
		if b, ok := w.Newest.Broker(n.Self()); ok && !b.Fenced && w.IsOut(n) {
			return " " + n.Name + " is not fenced"
		}
		if w.Opt.Nodes[n.ID].Broker && !w.IsOut(n) && !w.IsActiveBroker(n) {
			return " " + n.Name + " is not an active broker"
		}
	}
	if w.Opt.Profile.MetadataOnly() { // no workload needs a partition
		return ""
	}
	for t := range w.Newest.Topics() {
		for i, p := range t.Partitions {
			healthy := inject.Without(p.Replicas, w.Out)
			switch {
			case !slices.Contains(healthy, p.Leader):
				return fmt.Sprintf(" %s-%d has no healthy leader: %+v", t.Name, i, *p)
			case len(p.Isr) != len(healthy) || len(inject.Without(healthy, p.Isr)) > 0:
				return fmt.Sprintf(" the ISR of %s-%d should be %v: %+v", t.Name, i, healthy, *p)
			case p.Moving() && inject.CanReassign(p, cluster.MinInsync(w.Newest, t.Name, p), w.Out):
				return fmt.Sprintf(" the reassignment of %s-%d has not completed: %+v", t.Name, i, *p)
			}
		}
	}
	return ""
}
