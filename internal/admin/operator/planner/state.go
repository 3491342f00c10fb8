// Package planner decides the next step of the Kubernetes operator. It is pure: it has no clock and no memory, and
// reads only a State. See docs/decisions/0087-kubernetes-operator.md.
package planner

import "slices"

// State is everything that a decision depends on. A node's ID is the ordinal of its pod.
type State struct {
	Name      string // of the StatefulSet
	Desired   int32  // the number of nodes in the spec
	Replicas  int32  // the number of pods in the StatefulSet's spec
	Progress  Progress
	Evictable bool // the disruption budget allows an eviction
	Hold      Wait // if set, the operator only maintains the disruption budget
	Pods      []Pod
	Proven    bool    // all pods have worked with the current template before
	Growing   []int32 // the nodes whose volumes are being expanded

	Survey      *Survey // nil if the cluster state could not be read
	SurveyError string
}

// Progress is what the operator stores on the StatefulSet, so that it can resume a scaling after a restart.
type Progress struct {
	// Settled is the lowest ID of a node that may still need replicas reassigned to it, or that the operator may have
	// cordoned. The operator never undoes the drain of a node with a lower ID.
	Settled int32 `json:"settled"`
	// Registered is one more than the highest ID of a node that has had a pod and may still be registered. The operator
	// never removes a node with an ID from Registered on, because that node belongs to another deployment.
	Registered int32 `json:"registered"`
	// Moving is set while reassignments that the operator started may be running, or their throttles may still be set.
	Moving bool `json:"moving"`
}

// Pod is a pod of the StatefulSet.
type Pod struct {
	ID                          int32
	Running, Ready, Terminating bool
	Outdated                    bool   // it was created from an earlier template
	Restarting                  bool   // its container has exited once, and the kubelet is starting it again
	Unstable                    bool   // its container has exited recently, and may be in a crash loop
	Detail                      string // why it is not running, as Kubernetes reports it
}

// cannotStart reports whether a pod is pending or in a crash loop.
func (p Pod) cannotStart() bool { return !p.Running && !p.Restarting }

// Survey is the state that the cluster reports through the Kafka protocol. It can still list a node as healthy for a
// few seconds after the node has stopped.
type Survey struct {
	Leader       int32 // the active controller
	StaticQuorum bool
	Voters       []Voter
	Brokers      []Broker // all that are registered
	Partitions   []Partition

	// The remaining fields, and Broker.Cordoned, are needed only if State.Scaling is true.
	Moves         string // describes the reassignments in progress; empty if there are none
	NeedsDrain    bool   // the nodes of State.Leaving have replicas that no reassignment is moving yet
	DrainObstacle string // why one of those replicas cannot move
}

// Voter is a voter of the controller quorum.
type Voter struct {
	ID       int32
	CaughtUp bool
}

// Broker is a registered broker.
type Broker struct {
	ID               int32
	Online, Cordoned bool
	Full             bool // a log directory is full; needed only if the pod is not ready
}

// Partition is a partition of any topic.
type Partition struct {
	Topic    string
	Index    int32
	Replicas []int32
	Copying  []int32 // the replicas that a reassignment is adding, and that are not in sync yet
	ISR      []int32
	MinISR   int
}

// Scaling reports whether a change of the number of nodes is unfinished.
func (s *State) Scaling() bool {
	return s.Replicas != s.Desired || s.Progress != Progress{Settled: s.Desired, Registered: s.Desired}
}

// Leaving returns the nodes that have a pod and are not in the spec.
func (s *State) Leaving() []int32 { return ids(s.Desired, s.Replicas) }

func ids(from, to int32) (list []int32) {
	for id := from; id < to; id++ {
		list = append(list, id)
	}
	return list
}

func (s *State) pod(id int32) (Pod, bool) {
	i := slices.IndexFunc(s.Pods, func(p Pod) bool { return p.ID == id })
	if i < 0 {
		return Pod{}, false
	}
	return s.Pods[i], true
}

// broker returns the zero value for a broker that is not registered.
func (v *Survey) broker(id int32) Broker {
	if i := slices.IndexFunc(v.Brokers, func(b Broker) bool { return b.ID == id }); i >= 0 {
		return v.Brokers[i]
	}
	return Broker{}
}

func (v *Survey) votes(id int32) bool {
	return slices.ContainsFunc(v.Voters, func(voter Voter) bool { return voter.ID == id })
}

func (v *Survey) replicasOn(id int32) (count int) {
	for i := range v.Partitions {
		if slices.Contains(v.Partitions[i].Replicas, id) {
			count++
		}
	}
	return count
}
