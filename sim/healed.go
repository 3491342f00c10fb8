package sim

import (
	"fmt"

	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// checkHealed: a leader is there within a bound and carries out what it is asked (L3); then all are healed, and all nodes come to agree.
func (w *run) checkHealed() {
	w.After(workload.HealedLook, cluster.Event{Kind: cluster.EvHealed})
	if w.Phase == cluster.PhaseStop { // one that was starting stops when it can
		for _, n := range w.Nodes {
			if n.P != nil && n.P.Booted {
				n.Strike(scenario.CleanRestart)
			}
		}
	}
	if w.Phase != cluster.PhaseDrain {
		return
	}
	if w.Voting != nil && !w.Voting.StaysHealed() {
		w.Voting.CheckHealed()
		if w.Opt.Profile.Replicates() {
			w.Healed = w.Now
		}
		return
	}
	w.checkPermanent()
	if w.PartLater {
		w.PartitionFromLeader()
	}
	busy := w.Unsettled()
	if w.Opt.Profile.Replicates() {
		w.checkFull()
		w.checkIdle()
		w.Check()
		return
	}
	switch {
	case w.permanent != noPermanentFaults || w.Now < w.Healed: // see checkPermanent
	case busy != "" && w.Now > w.Healed+workload.LeaderBound && w.Frozen, busy != "" &&
		w.Now > w.Healed+workload.AgreedBound:
		w.Fail(cluster.Liveness, "L3", fmt.Sprintf("the cluster has not recovered %s after the faults stopped: %s",
			w.Now-w.Healed, busy))
	case busy != "":
	case w.Frozen:
		w.Frozen, w.Healed, w.SteadyFrom = false, w.Now, 0
		w.MendWays()
		w.Note("world", "all is healed")
	default:
		if why := w.DescribeDisagreement(); why == "" {
			w.Enter(cluster.PhaseStop)
		} else if w.Now > w.Healed+workload.AgreedBound {
			w.Fail(cluster.Liveness, "L3", fmt.Sprintf("%s after the faults stopped, the nodes have not converged: %s",
				w.Now-w.Healed, why))
		}
	}
}

// restartIdle has one broker stop in order and start again when everybody is done: nobody writes
// while it comes back. It reports whether that is under way.
func (w *run) restartIdle() bool {
	if w.restarted == nil {
		rng := w.Source(scenario.ForIdle)
		for w.restarted == nil {
			if i := rng.IntN(len(w.Nodes)); w.Opt.Nodes[i].Broker {
				w.restarted = w.Nodes[i]
			}
		}
		w.Note(w.restarted.Name, "restarts, and nobody writes")
		w.restartedLife, w.restartedAt = w.restarted.Life, w.Now
		w.restarted.Strike(scenario.CleanRestart)
	}
	return w.restarted.Life < w.restartedLife+2 || !w.restarted.Serving()
}

// checkIdle shows an oracle the replicas while nobody writes.
func (w *run) checkIdle() {
	if w.Newest == nil || w.QuorumLeader() == nil || w.IsOut(w.QuorumLeader()) {
		w.Idle.Look(w.Now, nil, nil, oracle.Fitness{})
		return
	}
	var processes []oracle.Process
	for _, n := range w.Nodes {
		p := oracle.Process{Serves: n.Serving() && !n.P.Ends() && !w.IsOut(n)}
		if p.Serves {
			p.Core = n.P.CoreView()
		}
		processes = append(processes, p)
	}
	w.Idle.Look(w.Now, w.Newest, processes, w.Fitness())
}
