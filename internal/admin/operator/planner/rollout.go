package planner

import (
	"fmt"
	"slices"
)

// This file keeps a broken pod template from spreading. A pod gets the current template whenever it is created, so the
// rule applies to restarts, replacements, evictions and scale-ups alike.

// suspects returns the pods that have the current template, or are about to get it, and do not show that it works.
// There are none outside an update, or in a rollback to a proven template.
func (s *State) suspects() (list []Pod) {
	if s.Proven || !slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.Outdated }) {
		return nil
	}
	for id := range s.Replicas {
		if p, exists := s.pod(id); !exists || p.Terminating {
			list = append(list, Pod{ID: id})
		} else if !p.Outdated && (!p.Ready || p.Unstable) {
			list = append(list, p)
		}
	}
	return list
}

// whyKeepTemplate returns the reason why an outdated pod must not get the current template yet, or "".
func (s *State) whyKeepTemplate(p Pod) string {
	for _, suspect := range s.suspects() {
		if !s.excused(suspect, p) {
			return s.blame(suspect)
		}
	}
	return ""
}

func (s *State) blame(suspect Pod) string {
	return s.describe(suspect.ID) + "; if the update has broken it, correct the values or roll back"
}

// excused reports whether a suspect may be unready because of a problem that the update of another pod can solve.
func (s *State) excused(suspect, other Pod) bool {
	if !suspect.Running || suspect.Unstable {
		return false
	}
	if s.Survey == nil {
		return other.cannotStart() && s.tooFewForQuorum()
	}
	return s.diskFull(suspect.ID) && (other.cannotStart() || s.diskFull(other.ID))
}

// tooFewForQuorum reports whether the pods that cannot start may deny the others a majority. Only the settled nodes are
// known to be voters.
func (s *State) tooFewForQuorum() bool {
	lead := 0
	for id := range max(s.Replicas, s.Progress.Registered) {
		if p, _ := s.pod(id); p.cannotStart() {
			lead--
		} else if id < s.Progress.Settled {
			lead++
		}
	}
	return lead <= 0
}

// whyNotAddPods returns the reason why a scale-up must wait, or "". New pods become voters, so the quorum would depend
// on their template. If all pods are running without a quorum, the new ones may be the voters that it lacks.
func (s *State) whyNotAddPods() string {
	lacksVoters := s.Survey == nil &&
		!slices.ContainsFunc(s.Pods, func(p Pod) bool { return !p.Running || p.Ready || p.Unstable })
	for _, p := range s.suspects() {
		if !lacksVoters && (p.Unstable || !s.diskFull(p.ID)) {
			return s.blame(p)
		}
	}
	return ""
}

// provesTemplate reports whether all pods work with the current template.
func (s *State) provesTemplate() bool {
	return s.Hold.Reason == "" && s.Survey != nil && s.whyNotAllReady() == "" &&
		!slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.Outdated || p.Unstable })
}

// describe states what is wrong with a pod that is unready or unstable.
func (s *State) describe(id int32) string {
	text := fmt.Sprintf("pod %s-%d is not ready", s.Name, id)
	switch p, _ := s.pod(id); {
	case s.ready(id):
		return fmt.Sprintf("the container of pod %s-%d has restarted recently", s.Name, id)
	case s.diskFull(id):
		return text + " (its disk is full: raise storage.size or replicas, or delete data)"
	case p.Detail != "":
		return text + " (" + p.Detail + ")"
	}
	return text
}
