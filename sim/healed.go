package sim

import (
	"fmt"
	"slices"

	"odradek/core"
	"odradek/core/quorum"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// When faults stop, a majority of the voters is whole. In every second world the others stay cut off until that has got on: whoever waits for them waits for ever.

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
	rng := w.Source(ForHeal)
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
	w.After(HealedLook, Event{Kind: EvHealed})
}

// PartFromLeader cuts a voter off from the leader alone, when there is one: all others hear that, and elect no other. Or it cuts the leader off from all: they elect another, and it
// comes to know that it leads nobody.
func (w *Driver) PartFromLeader() {
	leader, voters := w.QuorumLeader(), w.Voters()
	if leader == nil || slices.ContainsFunc(voters, func(v *Node) bool { return v.P == nil || !v.P.Booted }) {
		return
	}
	n := voters[(slices.Index(voters, leader)+1)%len(voters)]
	w.PartLater, w.Healed = false, w.Now
	if w.partWhole {
		w.Note(leader.Name, "leads, and is cut off")
		w.nextEpoch = w.Quorum.Epoch() + 1
		w.Isolate(leader, 1<<60)
		return
	}
	w.Note(n.Name, "stays cut off from the leader, "+leader.Name)
	w.CutBetween(int(n.ID), int(leader.ID), 1<<60)
	w.CutBetween(int(leader.ID), int(n.ID), 1<<60)
	w.SteadyFrom, w.steadyEpoch = w.Now+steadyAfter, 0
	w.HoldUp()
}

// Quorum is the state of the node's part in the quorum.
func (n *Node) Quorum() core.QuorumState { return n.P.Core.Quorum() }

// Leads reports whether a node leads the quorum, by its own word.
func Leads(q *core.QuorumState) bool { return q.Role == quorum.Leader }

// QuorumLeader is the node that leads in the latest epoch; nil if none is known.
func (w *World) QuorumLeader() *Node {
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted {
			continue
		}
		if q := n.Quorum(); Leads(&q) && q.Epoch == w.Quorum.Epoch() {
			return n
		}
	}
	return nil
}

// checkSteady: while all but one hear the leader, nobody is elected (KIP-996).
func (w *Driver) checkSteady() (why string) {
	switch {
	case w.PartLater:
		return "nobody leads: " + w.States()
	case w.Quorum.Epoch() < w.nextEpoch:
		return "nobody else leads: " + w.States()
	case w.SteadyFrom == 0:
	case w.Now < w.SteadyFrom:
		return "all but one voter hear the leader"
	case w.steadyEpoch == 0:
		w.steadyEpoch = w.Quorum.Epoch()
		return "all but one voter hear the leader"
	case w.Quorum.Epoch() > w.steadyEpoch:
		w.Fail(Liveness, "L3", fmt.Sprintf("a majority hears its leader, and in %s the epoch rises from %d to %d: %s",
			w.Now-w.SteadyFrom, w.steadyEpoch, w.Quorum.Epoch(), w.States()))
	case w.Now < w.SteadyFrom+steadyFor:
		return "all but one voter hear the leader"
	}
	return ""
}

// checkHealed: a leader is there within a bound and carries out what it is asked (L3); then all are healed, and all nodes come to agree.
func (w *run) checkHealed() {
	w.After(HealedLook, Event{Kind: EvHealed})
	if w.Phase == PhaseStop { // one that was starting stops when it can
		for _, n := range w.Nodes {
			if n.P != nil && n.P.Booted {
				n.Strike(CleanRestart)
			}
		}
	}
	if w.Phase != PhaseDrain {
		return
	}
	if w.Voting != nil {
		w.Voting.CheckHealed()
		return
	}
	if w.PartLater {
		w.PartFromLeader()
	}
	busy := w.Unsettled()
	if w.Opt.Profile.Replicates() {
		w.checkFull()
		w.checkIdle()
		w.Check()
		return
	}
	switch {
	case busy != "" && w.Now > w.Healed+LeaderBound && w.Frozen, busy != "" && w.Now > w.Healed+AgreedBound:
		w.Fail(Liveness, "L3", fmt.Sprintf("%s after faults have stopped: %s", w.Now-w.Healed, busy))
	case busy != "":
	case w.Frozen:
		w.Frozen, w.Healed, w.SteadyFrom = false, w.Now, 0
		w.MendWays()
		w.Note("world", "all is healed")
	default:
		if why := w.Disagree(); why == "" {
			w.JudgeQuorum()
			w.Enter(PhaseStop)
		} else if w.Now > w.Healed+AgreedBound {
			w.Fail(Liveness, "L3", fmt.Sprintf("%s after faults have stopped: %s", w.Now-w.Healed, why))
		}
	}
}

// restartIdle has one broker stop in order and start again when everybody is done: nobody writes
// while it comes back. It reports whether that is under way.
func (w *run) restartIdle() bool {
	if w.restarted == nil {
		rng := w.Source(ForIdle)
		for w.restarted == nil {
			if i := rng.IntN(len(w.Nodes)); w.Opt.Nodes[i].Broker {
				w.restarted = w.Nodes[i]
			}
		}
		w.Note(w.restarted.Name, "restarts, and nobody writes")
		w.restartedLife, w.restartedAt = w.restarted.Life, w.Now
		w.restarted.Strike(CleanRestart)
	}
	return w.restarted.Life < w.restartedLife+2 || !w.restarted.Serving()
}

// checkIdle shows an oracle the replicas while nobody writes.
func (w *run) checkIdle() {
	if w.Newest == nil || w.QuorumLeader() == nil {
		w.Idle.Look(w.Now, nil, nil)
		return
	}
	var processes []oracle.Process
	for _, n := range w.Nodes {
		p := oracle.Process{Serves: n.Serving() && !n.P.Ends()}
		if p.Serves {
			p.Core = n.P.CoreView()
		}
		processes = append(processes, p)
	}
	w.Idle.Look(w.Now, w.Newest, processes)
}

// Unsettled says why the quorum is not known to work; "": it is.
func (w *Driver) Unsettled() string {
	for _, a := range w.admins {
		if !a.finished() {
			return a.name + " waits: " + w.States()
		}
	}
	if !w.Frozen {
		return ""
	}
	for _, n := range w.Voters() {
		if n.P == nil || !n.P.Booted {
			continue
		}
		if q := n.Quorum(); Leads(&q) && q.Epoch < w.Quorum.Epoch() {
			return n.Name + " leads on, and no majority hears it: " + w.States()
		}
	}
	return w.checkSteady()
}

// States is what each node says of the quorum.
func (w *World) States() (text string) {
	for _, n := range w.Nodes {
		if n.P == nil || !n.P.Booted {
			text += n.Name + " is down; "
			continue
		}
		q := n.Quorum()
		text += fmt.Sprintf("%s: leader %d epoch %d committed %d end %d; ", n.Name, q.Leader, q.Epoch, q.HighWatermark, q.LogEnd)
	}
	return text
}

// Disagree says how nodes differ; "": all have the same log, and all of it is committed.
func (w *World) Disagree() string {
	leaders := 0
	end := record.NoOffset
	for _, n := range w.Nodes {
		if n.P == nil || !n.P.Booted {
			return w.States()
		}
		q := n.Quorum()
		if Leads(&q) {
			leaders++
		}
		if end < 0 {
			end = q.LogEnd
		}
		if q.LogEnd != end || q.HighWatermark != end || n.P.View.Image == nil || n.P.View.Image.Offset() != end-1 {
			return w.States()
		}
	}
	if leaders != 1 {
		return fmt.Sprintf("%d leaders: %s", leaders, w.States())
	}
	return ""
}

// JudgeQuorum compares what all nodes agree on with what clients were told.
func (w *Driver) JudgeQuorum() {
	for _, a := range w.admins {
		a.judge(w.Nodes[0].P.View.Image)
	}
}
