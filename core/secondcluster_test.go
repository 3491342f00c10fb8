package core

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"odradek/core/contract"
)

// A wiped voter that has started a second cluster must stop when the original quorum reaches it, whichever process
// founded that cluster and whichever log has the later records.
func TestSecondClusterStopsWhenItMeetsTheQuorum(t *testing.T) {
	for _, c := range []struct{ restarts, quorumCommits bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			v := newVoters(t, 1)
			v.run(5000)
			leader := v.leader(-1)
			v.create(leader, "original")
			v.run(500)
			wiped := (leader + 1) % 3
			v.createSecondCluster(wiped)
			if c.restarts {
				v.kill(wiped)
				v.start(wiped)
			}
			if v.run(5000); c.quorumCommits {
				v.create(leader, "later")
				v.run(500)
			}
			want := v.nodes[leader].bytes()
			clear(v.apart)
			if v.run(20_000); !strings.Contains(v.nodes[wiped].halted, "started with outdated metadata") {
				t.Errorf("the second cluster has halted with %q, want a metadata conflict", v.nodes[wiped].halted)
			}
			if !bytes.HasPrefix(v.nodes[leader].bytes(), want) {
				t.Error("the original leader has lost metadata")
			}
		})
	}
}

// createSecondCluster isolates a voter, and restarts it with an empty disk as the only voter of a new quorum.
func (v *voters) createSecondCluster(i int) {
	v.kill(i)
	v.isolate(i)
	n := v.nodes[i]
	n.log, n.synced, n.state, n.exists, n.refuse = nil, 0, nil, false, true
	n.disk++
	clear(n.history)
	v.settings = func(int) []contract.KeyValue {
		return []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(i)},
			{Key: "controller.quorum.voters", Value: fmt.Sprintf("%d@h%d:9093", i, i)},
			{Key: "listeners", Value: "PLAINTEXT://h:9092,CONTROLLER://h:9093"},
			{Key: "controller.listener.names", Value: "CONTROLLER"}}
	}
	v.start(i)
	if v.run(5000); !n.core.metadata.Quorum.Ready() {
		v.t.Fatal("the wiped voter has not started a second cluster")
	}
}

// A voter that has crashed before its first recovery point has no stored high watermark. Its metadata records still
// prove that the start of its log is committed.
func TestVoterWithoutHighWatermarkKeepsItsLog(t *testing.T) {
	v := newVoters(t, 1)
	v.run(5000)
	v.create(v.leader(-1), "original")
	v.run(500)
	for i := range v.nodes {
		v.kill(i)
	}
	survivor := v.nodes[2]
	survivor.log = survivor.log[:survivor.synced]
	clear(survivor.history)
	want := survivor.bytes()

	for i, n := range v.nodes[:2] {
		n.log, n.synced, n.state, n.exists, n.refuse = nil, 0, nil, false, true
		clear(n.history)
		v.start(i)
	}
	v.run(5000)
	for i := range 10 {
		v.create(v.leader(-1), fmt.Sprint("second-", i))
		v.run(100)
	}
	for i := range 2 { // Restart them, because the processes that founded the second cluster would halt.
		v.kill(i)
		v.start(i)
	}
	v.run(5000)
	v.start(2)
	if v.run(10_000); !bytes.Equal(survivor.bytes(), want) {
		t.Error("the voter has replaced its log with that of a second cluster")
	}
}
