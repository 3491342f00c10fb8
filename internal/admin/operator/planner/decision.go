package planner

import (
	"fmt"
	"slices"
)

// Kind is the kind of an action. It is also the reason in the Kubernetes Event for the action.
type Kind string

// The kinds of actions.
const (
	Record      Kind = "Record"      // only store Progress
	Resize      Kind = "Resize"      // only store Replicas and Progress
	Replace     Kind = "ReplacePod"  // delete a pod that is not ready
	Restart     Kind = "RestartPod"  // delete a pod that is ready
	Undrain     Kind = "Undrain"     // uncordon a broker, and cancel the reassignments that empty it
	Fill        Kind = "Fill"        // start reassigning replicas to new brokers
	Drain       Kind = "Drain"       // cordon brokers, and start the reassignments that empty them
	RemoveVoter Kind = "RemoveVoter" // remove a node from the quorum
	Unregister  Kind = "Unregister"  // unregister a removed node
	FinishMoves Kind = "FinishMoves" // elect the planned leaders, and remove the throttles
)

// Action is one step for the operator to execute. Every action is safe to repeat.
type Action struct {
	Kind  Kind // empty if there is nothing to do now
	Nodes []int32
	// Replicas and Progress are to be stored together on the StatefulSet, after the step has succeeded.
	Replicas int32
	Progress Progress
}

// Wait explains why the cluster is not ready. It provides the reason and the message of the Ready condition.
type Wait struct{ Reason, Message string }

// Decision is the result of Next. The cluster is ready if Wait is empty.
type Decision struct {
	Evictable bool // whether the disruption budget may allow an eviction; applied before the action
	Action    Action
	Wait      // describes the action, or why no action is possible
	Warnings  []string

	EvictUnready bool // the budget may allow one unavailable pod, so that Kubernetes can evict the only unready pod
	Proves       bool // all pods work with the current template; see State.Proven
}

// Next returns the next step.
func Next(s *State) Decision {
	d := s.step()
	// A pod eviction must not overlap with a restart or a voter removal. The operator first sets the disruption budget
	// to zero, and takes the action in a later decision with fresh state.
	disrupts := d.Action.Kind == Restart || d.Action.Kind == RemoveVoter
	// Kubernetes counts a ready pod whose ordinal is beyond the StatefulSet's size as a spare pod, and would allow a
	// second eviction.
	size := s.Replicas
	if d.Action.Kind == Resize {
		size = min(size, d.Action.Replicas)
	}
	spare := slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.ID >= size && !p.Terminating })
	open, noEviction := !disrupts && !spare, s.whyNoEviction()
	d.Evictable = open && noEviction == ""
	d.EvictUnready = open && s.canEvictUnready()
	if disrupts && s.Evictable {
		d.Action = Action{}
	}
	d.Warnings, d.Proves = s.warnings(), s.provesTemplate()
	if noEviction != "" && d.Reason == "" {
		d.Warnings = append(d.Warnings, "evictions are blocked: "+noEviction)
	} else if noEviction != "" && !disrupts && d.Action.Kind == "" {
		d.Message += "; evictions are blocked: " + noEviction
	}
	return d
}

func (s *State) step() Decision {
	if s.Hold.Reason != "" {
		return Decision{Wait: s.Hold}
	}
	if s.Progress.Registered < s.Replicas { // kubectl scale has added pods
		return s.resize(s.Replicas, "recording the added pods")
	}
	steps := []Decision{s.replace(), s.addPods()}
	if s.Survey == nil {
		return choose(append(steps, s.withoutSurvey()))
	}
	// A blocked scaling operation must not delay an upgrade, because the upgrade may be what unblocks it.
	steps = append(steps, s.scale(), s.restart())
	if d := choose(steps); d.Reason != "" {
		return d
	}
	return s.verify()
}

// choose returns the first step that has an action. Otherwise, it returns the reasons of all blocked steps, with those
// of an unreachable cluster or of a scaling first.
func choose(steps []Decision) (d Decision) {
	if i := slices.IndexFunc(steps, func(step Decision) bool { return step.Action.Kind != "" }); i >= 0 {
		return steps[i]
	}
	for _, step := range steps {
		switch {
		case step.Reason == "":
		case d.Reason == "":
			d = step
		case step.Reason == "RestartBlocked":
			d.Message += "; " + step.Message
		default:
			d = wait(step.Reason, "%s; %s", step.Message, d.Message)
		}
	}
	return d
}

func wait(reason, format string, args ...any) Decision {
	return Decision{Wait: Wait{reason, fmt.Sprintf(format, args...)}}
}

func (s *State) act(kind Kind, nodes []int32, format string, args ...any) Decision {
	d := wait(string(kind), format, args...)
	d.Action = Action{Kind: kind, Nodes: nodes, Replicas: s.Replicas, Progress: s.Progress}
	return d
}

func (s *State) resize(replicas int32, message string) Decision {
	d := s.act(Resize, nil, "%s", message)
	d.Action.Replicas, d.Action.Progress.Registered = replicas, max(replicas, s.Progress.Registered)
	return d
}

func (s *State) withoutSurvey() Decision {
	// A pod that restarts just before it is removed becomes a voter again, and the quorum may then need it for a
	// majority.
	if s.Progress.Registered > s.Replicas && !slices.ContainsFunc(ids(0, s.Replicas), s.up) {
		return s.resize(s.Progress.Registered, "starting the removed pods again, because the cluster is down")
	}
	d := wait("ClusterUnreachable", "cannot read the state of the cluster: %s", s.SurveyError)
	if slices.ContainsFunc(s.Pods, func(p Pod) bool { return p.Outdated }) {
		d.Message += "; if the update is the repair, delete the outdated pods yourself"
	}
	return d
}

// verify reports the problems that the operator cannot fix with any action.
func (s *State) verify() Decision {
	if why := s.whyNotAllReady(); why != "" {
		return wait("PodNotReady", "%s", why)
	}
	const advice = "node %d is down and has no pod, but %s; if it belongs to this release, raise replicas"
	for _, b := range s.Survey.Brokers {
		if b.ID >= s.Replicas && !b.Online && s.Survey.replicasOn(b.ID) > 0 {
			return wait("NodeMissing", advice, b.ID, "holds replicas")
		}
	}
	for _, v := range s.Survey.Voters {
		if v.ID >= s.Replicas && !v.CaughtUp {
			return wait("NodeMissing", advice, v.ID, "is a voter")
		}
	}
	if len(s.Growing) > 0 {
		return wait("GrowingVolumes", "%s", s.describeGrowth(s.Growing[0]))
	}
	return Decision{}
}

func (s *State) whyNotAllReady() string {
	for id := range s.Replicas {
		if !s.ready(id) {
			return s.describe(id)
		} else if !s.Survey.broker(id).Online {
			return fmt.Sprintf("broker %d is offline", id)
		}
	}
	return ""
}
