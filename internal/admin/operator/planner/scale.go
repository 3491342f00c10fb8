package planner

import (
	"fmt"
	"slices"
)

// addPods starts a scale-up.
func (s *State) addPods() Decision {
	if s.Replicas >= s.Desired {
		return Decision{}
	}
	size, why := s.Desired, s.whyNotAddPods()
	if why != "" {
		size = min(size, s.Progress.Registered) // the cluster already depends on the nodes that it has had
	}
	if size == s.Replicas {
		return wait("Scaling", "waiting to add pods: %s", why)
	}
	return s.resize(size, fmt.Sprintf("scaling up from %d to %d pods", s.Replicas, size))
}

// scale returns the next step of a scaling operation, other than adding pods.
func (s *State) scale() Decision {
	if s.Progress.Registered > s.Replicas {
		return s.unregisterRemoved(s.Progress.Registered - 1)
	}
	if s.Replicas < s.Desired {
		return Decision{}
	}
	joining := ids(s.Progress.Settled, s.Desired)
	for _, id := range joining {
		if b := s.Survey.broker(id); b.Online && b.Cordoned {
			return s.act(Undrain, []int32{id}, "undraining broker %d", id)
		}
	}
	if s.Replicas > s.Desired {
		return s.scaleDown()
	}
	if len(joining) == 0 && !s.Progress.Moving {
		return Decision{}
	}
	if why := s.whyNotMove(joining); why != "" {
		return wait("Scaling", "waiting to finish the scaling: %s", why)
	}
	// A reassignment to a full disk cannot finish until the new brokers have taken replicas from that disk.
	relieves := len(joining) > 0 && slices.ContainsFunc(ids(0, s.Replicas), s.diskFull)
	if s.Survey.Moves != "" && !relieves {
		return wait("Scaling", "%s", s.Survey.Moves)
	}
	if len(joining) == 0 {
		d := s.act(FinishMoves, nil, "electing the planned leaders and removing the throttles")
		d.Action.Progress.Moving = false
		return d
	}
	if !s.Progress.Moving {
		return s.recordMovesStarted()
	}
	d := s.act(Fill, joining, "moving replicas to the new brokers %v", joining)
	d.Action.Progress.Settled = s.Desired
	return d
}

// whyNotMove returns the reason why a plan that is made now would be unbalanced, or "". An old broker only has to be
// online, because the new ones may be the remedy for its full disk or its load.
func (s *State) whyNotMove(joining []int32) string {
	for id := range s.Replicas {
		switch isNew := slices.Contains(joining, id); {
		case isNew && !s.up(id):
			return s.describe(id)
		case !s.Survey.broker(id).Online:
			return fmt.Sprintf("broker %d is offline; repair it, or move its replicas with odradek broker drain %[1]d",
				id)
		case isNew && slices.Contains(s.Growing, id):
			return s.describeGrowth(id)
		}
	}
	return ""
}

func (s *State) describeGrowth(id int32) string {
	return fmt.Sprintf("a volume of pod %s-%d is being expanded; if this lasts, see the events of its claim, because "+
		"some storage drivers need a restart of the pod", s.Name, id)
}

// recordMovesStarted returns an action that only stores the progress. It runs before the operator cordons a broker or
// sets a throttle, so that a restarted operator knows that it must undo them.
func (s *State) recordMovesStarted() Decision {
	d := s.act(Record, nil, "preparing to move replicas")
	d.Action.Progress.Moving, d.Action.Progress.Settled = true, min(s.Progress.Settled, s.Desired)
	return d
}

func (s *State) whyCannotScaleDown() string {
	if s.Survey.StaticQuorum && slices.ContainsFunc(s.Leaving(), s.Survey.votes) {
		return "the voters of a static quorum cannot change; convert it to a dynamic quorum"
	}
	return s.Survey.DrainObstacle
}

// scaleDown drains all nodes that are being removed at the same time, so that no replica is moved twice. It then
// removes the node with the highest ID.
func (s *State) scaleDown() Decision {
	if why := s.whyCannotScaleDown(); why != "" {
		return wait("ScaleDownBlocked", "cannot scale down to %d nodes: %s", s.Desired, why)
	}
	if !s.Progress.Moving || s.Progress.Settled > s.Desired {
		return s.recordMovesStarted()
	}
	leaving, id := s.Leaving(), s.Replicas-1
	accepts := func(id int32) bool { return s.Survey.broker(id).Online && !s.Survey.broker(id).Cordoned }
	if s.Survey.NeedsDrain || slices.ContainsFunc(leaving, accepts) {
		return s.act(Drain, leaving, "draining brokers %v", leaving)
	}
	if count := s.Survey.replicasOn(id); count > 0 {
		return wait("Scaling", "broker %d still holds %d replicas: %s", id, count, s.Survey.Moves)
	}
	if s.Survey.votes(id) {
		return s.removeVoter(id)
	}
	return s.resize(id, fmt.Sprintf("removing pod %s-%d", s.Name, id))
}

func (s *State) removeVoter(id int32) Decision {
	if others, caughtUp := s.otherVoters(id); caughtUp < majority(others) {
		return wait("ScaleDownBlocked", "waiting to remove voter %d: only %d of the other %d voters are caught up", id,
			caughtUp, others)
	}
	return s.act(RemoveVoter, []int32{id}, "removing node %d from the quorum", id)
}

// unregisterRemoved unregisters a node whose pod has been removed. It repeats the safety checks, because the node may
// have received a replica or become a voter since the last check, and kubectl scale removes pods without any check.
func (s *State) unregisterRemoved(id int32) Decision {
	keepsVote := s.Survey.votes(id) && (s.Survey.StaticQuorum || s.removeVoter(id).Action.Kind == "")
	if s.Survey.replicasOn(id) > 0 || keepsVote {
		return s.resize(id+1, fmt.Sprintf("starting pod %s-%d again, because the cluster needs it", s.Name, id))
	}
	if s.Survey.votes(id) {
		return s.removeVoter(id)
	}
	if _, exists := s.pod(id); exists || s.Survey.broker(id).Online {
		return wait("Scaling", "waiting for node %d to stop", id)
	}
	if s.Progress.Settled > id { // stored first, so that a restarted operator knows that the node would return empty
		d := s.act(Record, nil, "preparing to unregister node %d", id)
		d.Action.Progress.Settled = id
		return d
	}
	d := s.act(Unregister, []int32{id}, "unregistering node %d", id)
	d.Action.Progress.Registered = id
	return d
}
