package planner

import (
	"fmt"
	"slices"
)

// whyNoEviction returns the reason why the disruption budget must not allow the eviction of an arbitrary pod, or "".
func (s *State) whyNoEviction() string {
	if s.Survey == nil {
		return "the state of the cluster is unknown"
	}
	for id := range s.Replicas {
		if why := s.whyUnsafe(id); why != "" {
			return fmt.Sprintf("without node %d, %s", id, why)
		}
	}
	if suspects := s.suspects(); len(suspects) > 0 {
		return s.describe(suspects[0].ID) + ", and an evicted pod would get the same update"
	}
	return ""
}

// canEvictUnready reports whether exactly one pod is unready, and its eviction is harmless. That pod uses up a budget
// of one, so Kubernetes evicts no other.
func (s *State) canEvictUnready() bool {
	unready := slices.DeleteFunc(ids(0, s.Replicas), s.ready)
	if len(unready) != 1 || s.Survey == nil {
		return false
	}
	p, exists := s.pod(unready[0])
	// A pod in a crash loop can become ready at any moment, which would open the budget for the outdated pods.
	mayFlap := slices.ContainsFunc(s.suspects(), func(other Pod) bool { return other.Unstable })
	return exists && !p.Terminating && !mayFlap && s.whyUnsafe(p.ID) == ""
}
