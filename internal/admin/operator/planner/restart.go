package planner

import (
	"cmp"
	"slices"
)

// replace replaces one outdated pod that is not ready. It does not wait for the other outdated pods, because the update
// may fix them.
func (s *State) replace() (blocked Decision) {
	for _, p := range s.Pods {
		if !p.Outdated || p.Ready || p.Terminating || p.ID >= s.Replicas {
			continue
		}
		why := cmp.Or(s.whyKeepTemplate(p), s.whyNeeded(p))
		if why == "" {
			return s.act(Replace, []int32{p.ID}, "replacing pod %s-%d, which is outdated and not ready", s.Name, p.ID)
		}
		if blocked.Reason == "" {
			blocked = wait("RestartBlocked", "waiting to replace pod %s-%d: %s; if the update is the repair, delete "+
				"pod %[1]s-%[2]d yourself", s.Name, p.ID, why)
		}
	}
	return blocked
}

// whyNeeded returns the reason why the cluster may need a pod that is not ready, or "".
func (s *State) whyNeeded(p Pod) string {
	switch {
	case p.Restarting:
		return "its container is restarting"
	case s.Survey == nil && p.Running:
		return "it is running, and the cluster may need it"
	case s.Survey == nil:
		return ""
	case s.Survey.broker(p.ID).Online:
		return s.whyUnsafe(p.ID)
	case slices.Contains(s.Survey.Voters, Voter{p.ID, true}): // a fenced broker is in no ISR, but may still be voting
		return s.quorumNeeds(p.ID)
	}
	return ""
}

// restart restarts one outdated pod. It selects the pod with the highest ordinal that is safe to stop, and restarts the
// active controller last.
func (s *State) restart() Decision {
	end := s.Desired // skip pods that are being removed, unless the scale-down is blocked
	if s.whyCannotScaleDown() != "" {
		end = s.Replicas
	}
	outdated := slices.DeleteFunc(ids(0, min(end, s.Replicas)), func(id int32) bool {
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
	if suspects := s.suspects(); len(suspects) > 0 {
		unready = s.blame(suspects[0])
	}
	for _, id := range slices.Backward(outdated) {
		if unready == "" && s.whyUnsafe(id) == "" {
			return s.act(Restart, []int32{id}, "restarting pod %s-%d to update it", s.Name, id)
		}
	}
	next := outdated[len(outdated)-1]
	return wait("RestartBlocked", "waiting to restart pod %s-%d: %s", s.Name, next, cmp.Or(unready, s.whyUnsafe(next)))
}
