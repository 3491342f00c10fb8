package planner

import (
	"cmp"
	"slices"
)

// canReplaceUnready reports whether a pod is outdated, not ready, and safe to delete. The operator replaces such a pod
// without waiting for the other pods, because the update may fix it.
func (s *State) canReplaceUnready(p Pod) bool {
	switch {
	case !p.Outdated || p.Ready || p.Terminating || p.ID >= s.Replicas:
		return false
	case s.Survey == nil:
		return !p.Running
	case s.Survey.broker(p.ID).Online:
		return s.whyUnsafe(p.ID) == ""
	}
	// A fenced broker is in no ISR, but its controller may still be voting.
	return !slices.Contains(s.Survey.Voters, Voter{p.ID, true}) || s.quorumNeeds(p.ID) == ""
}

// restart restarts one outdated pod. It selects the pod with the highest ordinal that is safe to stop, and restarts the
// active controller last.
func (s *State) restart() Decision {
	end := s.Desired // skip pods that are being removed, unless the scale-down is blocked
	if s.whyCannotScaleDown() != "" {
		end = s.Replicas
	}
	outdated := slices.DeleteFunc(ids(0, end), func(id int32) bool {
		pod, _ := s.pod(id)
		return !pod.Outdated
	})
	if len(outdated) == 0 {
		return Decision{}
	}
	if len(outdated) > 1 {
		outdated = slices.DeleteFunc(outdated, func(id int32) bool { return id == s.Survey.Leader })
	}
	unready := s.whyNotAllReady()
	for _, id := range slices.Backward(outdated) {
		if unready == "" && s.whyUnsafe(id) == "" {
			return s.act(Restart, []int32{id}, "restarting pod %s-%d to update it", s.Name, id)
		}
	}
	next := outdated[len(outdated)-1]
	return wait("RestartBlocked", "waiting to restart pod %s-%d: %s", s.Name, next, cmp.Or(unready, s.whyUnsafe(next)))
}
