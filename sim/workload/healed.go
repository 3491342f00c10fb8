package workload

import (
	"fmt"
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// When the faults stop, a majority of the voters is healthy. In half of the runs, the other voters stay disconnected
// until the majority has made progress, so code that waits for them hangs and is detected.

const (
	LeaderBound = 10 * Second // limit for electing a leader and serving requests
	AgreedBound = 60 * Second // limit for every node to have exactly the committed log
	steadyAfter = 5 * Second  // after this time, a majority in contact with its leader must elect no other
	steadyFor   = 4 * Second  // how long that is checked
	HealedLook  = 100 * Millisecond
)

// HealNetwork ends the network partitions between nodes when the fault phase ends. In some runs it leaves a minority of
// the voters disconnected.
func (w *Driver) HealNetwork() {
	w.MendWays()
	voters := w.Voters()
	rng := w.Source(scenario.ForHeal)
	if spare := (len(voters) - 1) / 2; spare > 0 && rng.IntN(2) == 0 && w.Opt.Profile.MetadataOnly() {
		w.Frozen = true
		first, oneWay := rng.IntN(len(voters)), rng.IntN(4)
		if oneWay == 3 { // there may be no leader yet, so PartitionFromLeader acts later
			w.PartLater, w.isolateLeader, spare = true, rng.IntN(2) == 0, 0
		}
		for k := range spare - w.Abstaining() {
			n := voters[(first+k)%len(voters)]
			w.Note(n.Name, fmt.Sprintf("stays cut off, %d", oneWay))
			for i := range w.Nodes {
				if oneWay != 1 {
					w.CutBetween(int(n.ID), i, 1<<60)
				}
				if oneWay != 2 {
					w.CutBetween(i, int(n.ID), 1<<60)
				}
			}
		}
	}
	if w.Voting != nil {
		w.Voting.heal()
	}
	for _, a := range w.admins {
		a.done = 0
		a.poke()
	}
	w.After(HealedLook, cluster.Event{Kind: cluster.EvHealed})
}

// PartitionFromLeader creates one of two network partitions once the quorum has a leader. Either it disconnects one
// voter from the leader only, and the others must not elect a new leader. Or it isolates the leader, which must then
// resign while the others elect a successor.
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
	if w.isolateLeader {
		w.Note(leader.Name, "the simulator disconnects this node, the quorum leader, from the other nodes")
		w.nextEpoch = w.Quorum.Epoch() + 1
		w.Isolate(leader, 1<<60)
		return
	}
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
	case w.Quorum.Epoch() < w.nextEpoch:
		return "no new quorum leader was elected: " + w.States()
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
	for _, a := range w.admins {
		if !a.finished() {
			return a.name + " is still waiting for a response: " + w.States()
		}
	}
	if !w.Frozen {
		return ""
	}
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted {
			continue
		}
		if q := n.Quorum(); cluster.Leads(&q) && q.Epoch < w.Quorum.Epoch() {
			return n.Name +
				" should have resigned as quorum leader after losing contact with a majority of the voters: " +
				w.States()
		}
	}
	return w.checkLeaderStable()
}

// CheckFinalMetadata is the final check of the metadata. It compares the metadata on which all nodes agree with the
// responses that the admin clients received.
func (w *Driver) CheckFinalMetadata() {
	for _, a := range w.admins {
		a.judge(w.Nodes[0].P.View.Image)
	}
}
