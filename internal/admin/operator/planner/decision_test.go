package planner

import (
	"strings"
	"testing"
)

// TestMessages checks that the Ready condition states why the operator is blocked. It also covers states that the model
// of the property test cannot reach.
func TestMessages(t *testing.T) {
	outdated := func(s *State) { s.Pods[1].Outdated, s.Pods[2].Outdated = true, true }
	for want, change := range map[string]func(*State){
		"waiting to restart pod shop-2: pod shop-0 is not ready": func(s *State) {
			outdated(s)
			s.Pods[0].Ready = false
		},
		"partition orders-0 would have 1 in-sync replicas, and min.insync.replicas is 2": func(s *State) {
			outdated(s)
			s.Survey.Partitions[0].ISR = []int32{1, 2}
		},
		"only 1 of 3 voters would remain caught up": func(s *State) {
			outdated(s)
			s.Survey.Voters[0].CaughtUp = false
		},
		"timeout; if the update is the repair, delete the outdated pods yourself": func(s *State) {
			outdated(s)
			s.Survey, s.SurveyError = nil, "timeout"
		},
		"cannot scale down to 2 nodes: the voters of a static quorum": func(s *State) {
			s.Desired, s.Survey.StaticQuorum = 2, true
		},
		"node 3 is down and has no pod, but holds replicas": func(s *State) { // as after a restore of etcd
			s.Survey.Brokers = append(s.Survey.Brokers, Broker{ID: 3})
			s.Survey.Partitions[0].Replicas = []int32{0, 1, 3}
		},
		"node 4 is down and has no pod, but is a voter": func(s *State) {
			s.Survey.Voters = append(s.Survey.Voters, Voter{ID: 4})
		},
	} {
		m := newModel(3)
		m.createPartition(0, 3, 2)
		s := m.state(false)
		change(s)
		if d := Next(s); d.Action.Kind != "" || !strings.Contains(d.Message, want) {
			t.Errorf("got %+v, want no action and %q", d, want)
		}
	}
}

func TestNodesOfAnotherDeploymentCountAndAreKept(t *testing.T) {
	m := newModel(5)
	m.createPartition(2, 3, 2)
	s := m.state(false)
	s.Desired, s.Replicas, s.Progress, s.Pods = 3, 3, Progress{Settled: 3, Registered: 3}, s.Pods[:3]
	if d := Next(s); d.Reason != "" || !d.Evictable || len(d.Warnings) > 0 {
		t.Errorf("got %+v, want a ready cluster", d)
	}
}

func TestUnavoidableOutageIsAWarning(t *testing.T) {
	m := newModel(1)
	m.createPartition(0, 1, 2)
	m.template.number++
	if d := Next(m.state(false)); d.Action.Kind != Restart || len(d.Warnings) != 2 {
		t.Errorf("got %+v, want a restart with two warnings", d)
	}
}

func TestEmptyBrokerIsAWarning(t *testing.T) {
	m := newModel(4)
	for range 4 {
		m.createPartition(0, 3, 2)
	}
	if d := Next(m.state(false)); d.Reason != "" || len(d.Warnings) != 1 || !strings.Contains(d.Warnings[0], "add 3") {
		t.Errorf("got %+v, want a ready cluster with a warning about broker 3", d)
	}
}
