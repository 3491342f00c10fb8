package workload

import (
	"fmt"
	"slices"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// When faults stop, a majority of the voters is whole. In every second world the others stay cut off until
// that has got on: whoever waits for them waits for ever.

const (
	LeaderBound = 10 * Second // until somebody leads, and requests are carried out
	AgreedBound = 60 * Second // until every node has all that is committed, and nothing else
	steadyAfter = 5 * Second  // until a majority that hears its leader elects no other
	steadyFor   = 4 * Second  // how long that is watched
	HealedLook  = 100 * Millisecond
)

// HealWays ends the cuts between nodes, but for some.
func (w *Driver) HealWays() {
	w.MendWays()
	voters := w.Voters()
	rng := w.Source(scenario.ForHeal)
	if spare := (len(voters) - 1) / 2; spare > 0 && rng.IntN(2) == 0 && w.Opt.Profile.MetadataOnly() {
		w.Frozen = true
		first, oneWay := rng.IntN(len(voters)), rng.IntN(4)
		if oneWay == 3 { // nobody leads just now
			w.PartLater, w.partWhole, spare = true, rng.IntN(2) == 0, 0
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

// PartFromLeader cuts a voter off from the leader alone, when there is one: all others hear that, and elect
// no other. Or it cuts the leader off from all: they elect another, and it
// comes to know that it leads nobody.
func (w *Driver) PartFromLeader() {
	leader, voters := w.QuorumLeader(), w.Voters()
	if leader == nil || slices.ContainsFunc(voters, func(v *cluster.Node) bool { return v.P == nil || !v.P.Booted }) {
		return
	}
	if w.Abstaining() >= (len(voters)-1)/2 { // the other voters would be no majority
		return
	}
	n := voters[(slices.Index(voters, leader)+1)%len(voters)]
	w.PartLater, w.Healed = false, w.Now
	if w.partWhole {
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

// checkSteady: while all but one hear the leader, nobody is elected (KIP-996).
func (w *Driver) checkSteady() (why string) {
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

// Unsettled says why the quorum is not known to work; "": it is.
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
	return w.checkSteady()
}

// JudgeQuorum compares what all nodes agree on with what clients were told.
func (w *Driver) JudgeQuorum() {
	for _, a := range w.admins {
		a.judge(w.Nodes[0].P.View.Image)
	}
}
