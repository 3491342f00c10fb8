package core

import (
	"fmt"
	"testing"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/stream"
)

// controllerSettings configures nodes 0 and 1 as voters, and node 2 as a controller that must discover them.
func controllerSettings(autoJoin bool) func(int) []contract.KeyValue {
	return func(i int) []contract.KeyValue {
		settings := []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(i)},
			{Key: "process.roles", Value: "controller"}, {Key: "listeners", Value: "CONTROLLER://h:9093"},
			{Key: "controller.listener.names", Value: "CONTROLLER"}}
		if i < 2 {
			return append(settings, contract.KeyValue{Key: "controller.quorum.voters", Value: "0@h0:9093,1@h1:9093"})
		}
		return append(settings, contract.KeyValue{Key: "controller.quorum.bootstrap.servers", Value: "h0:9093,h1:9093"},
			contract.KeyValue{Key: "controller.quorum.auto.join.enable", Value: fmt.Sprint(autoJoin)})
	}
}

// A controller serves requests as soon as it has found the leader, but it cannot determine whether it is a voter until
// it has caught up. If /readyz passed in between, a rolling restart could stop the next voter too early.
func TestControllerIsNotReadyBeforeItHasCaughtUp(t *testing.T) {
	for _, autoJoin := range []bool{false, true} {
		v := &voters{t: t, rng: prng.FromNumber(1, 3), apart: map[NodePair]bool{}}
		v.settings = controllerSettings(autoJoin)
		ready := func(c *Core) bool { return c.Stage == env.StageReady && !c.Trouble().NoVote }
		var caughtUp [3]bool
		v.stepped = func(i int) {
			c := v.nodes[i].core
			caughtUp[i] = caughtUp[i] || c.metadata.Quorum.CaughtUp() || c.metadata.Quorum.Ready()
			if ready(c) && !caughtUp[i] {
				t.Fatalf("auto join %t: controller %d is ready before it has caught up", autoJoin, i)
			}
		}
		for i := range 3 {
			v.nodes = append(v.nodes, &voterNode{id: i, history: map[stream.DirID][]byte{}})
			v.start(i)
		}
		v.run(10_000)
		for i, n := range v.nodes {
			if !ready(n.core) {
				t.Errorf("auto join %t: controller %d never becomes ready", autoJoin, i)
			}
		}
	}
}

// Until a wiped voter has replaced its registration, a restart makes it abstain again. The next voter must not be
// wiped before that.
func TestWipedVoterIsNotReadyBeforeItHasRegistered(t *testing.T) {
	for seed := range uint64(8) {
		v := newVoters(t, seed)
		v.run(5000)
		wiped := v.other(v.leader(-1))
		n := v.nodes[wiped]
		v.kill(wiped)
		n.log, n.synced, n.state, n.exists = nil, 0, nil, false
		n.disk++
		clear(n.history)
		v.stepped = func(i int) {
			if c := n.core; i == wiped && c.metadata.Quorum != nil && !c.Trouble().NoVote &&
				!c.isRegisteredController() {
				t.Fatalf("seed %d: the wiped voter counts as a voter before it has registered", seed)
			}
		}
		v.start(wiped)
		if v.run(10_000); n.core.Trouble().NoVote {
			t.Errorf("seed %d: the wiped voter never counts as a voter", seed)
		}
	}
}
