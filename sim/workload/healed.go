package workload

import (
	"fmt"
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

const (
	LeaderBound = 10 * Second // limit for electing a leader and serving requests
	AgreedBound = 60 * Second // limit for every node to have exactly the committed log
	steadyAfter = 5 * Second  // after this time, a majority in contact with its leader must elect no other
	steadyFor   = 4 * Second  // how long that is checked
	HealedLook  = 100 * Millisecond
)

// HealNetwork ends the network partitions between nodes when the fault phase ends. In some runs, PartitionFromLeader
// then disconnects one voter from the quorum leader.
func (w *Driver) HealNetwork() {
	w.MendWays()
	rng := w.Source(scenario.ForHeal)
	w.Frozen = rng.IntN(8) == 0 && len(w.Voters()) > 2 && w.Opt.Profile.MetadataOnly() && !w.Opt.PermanentFaults
	w.PartLater = w.Frozen
	if w.Voting != nil {
		w.Voting.heal()
	}
	for _, a := range w.admins {
		a.done = 0
		a.poke()
	}
	w.After(HealedLook, cluster.Event{Kind: cluster.EvHealed})
}

// PartitionFromLeader disconnects one voter from the quorum leader only, once there is a leader. The other voters must
// not elect a new one.
func (w *Driver) PartitionFromLeader() {
	leader, voters := w.QuorumLeader(), w.Voters()
	if leader == nil || slices.ContainsFunc(voters, func(v *cluster.Node) bool { return v.P == nil || !v.P.Booted }) {
		return
	}
	if w.Abstaining() >= (len(voters)-1)/2 { // the other voters would not be a majority
		return
	}
	n := voters[(slices.Index(voters, leader)+1)%len(voters)]
	w.PartLater, w.Healed = false, w.Now
	w.Note(n.Name, "the simulator keeps this voter disconnected from the quorum leader, node "+leader.Name)
	w.CutBetween(int(n.ID), int(leader.ID), 1<<60)
	w.CutBetween(int(leader.ID), int(n.ID), 1<<60)
	w.SteadyFrom, w.steadyEpoch = w.Now+steadyAfter, 0
	w.HoldUp()
}

// checkLeaderStable checks that no election succeeds while all voters but one can reach the leader (KIP-996). It
// describes what it is still waiting for, or returns "".
func (w *Driver) checkLeaderStable() (why string) {
	switch {
	case w.PartLater:
		return "the quorum has no leader: " + w.States()
	case w.SteadyFrom == 0:
	case w.Now < w.SteadyFrom:
		return "the simulator is still checking that the quorum leader stays in place while one voter is disconnected"
	case w.steadyEpoch == 0:
		w.steadyEpoch = w.Quorum.Epoch()
		return "the simulator is still checking that the quorum leader stays in place while one voter is disconnected"
	case w.Quorum.Epoch() > w.steadyEpoch:
		w.Fail(cluster.Liveness, "L3",
			fmt.Sprintf("unnecessary controller election: a majority of the voters could reach the leader, but "+
				"within %s the quorum epoch rose from %d to %d: %s",
				w.Now-w.SteadyFrom, w.steadyEpoch, w.Quorum.Epoch(), w.States()))
	case w.Now < w.SteadyFrom+steadyFor:
		return "the simulator is still checking that the quorum leader stays in place while one voter is disconnected"
	}
	return ""
}

// Unsettled describes why the quorum cannot be considered healthy yet, or returns "".
func (w *Driver) Unsettled() string {
	if why := Admins(w).Pending(); why != "" || !w.Frozen {
		return why
	}
	return w.checkLeaderStable()
}
