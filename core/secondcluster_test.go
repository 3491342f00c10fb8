package core

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/stream"
)

// A wiped voter that has started a second cluster must stop when the original quorum reaches it. The second log is the
// longer one, and both logs begin in epoch 1, so the original log's offsets and epochs fit into it.
func TestSecondClusterStopsWhenItMeetsTheQuorum(t *testing.T) {
	for _, restart := range []string{"no restart", "restart from the log", "restart from a snapshot"} {
		for _, quorumCommits := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, later commits %t", restart, quorumCommits), func(t *testing.T) {
				v, leader, wiped := newSecondCluster(t, restart == "restart from a snapshot")
				if quorumCommits {
					v.create(leader, "later")
				}
				v.growSecondCluster(wiped)
				if restart != "no restart" {
					v.kill(wiped)
					v.start(wiped)
				}
				v.run(5000)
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
}

func TestAcceptedSecondClusterKeepsRunningWithoutTheFlag(t *testing.T) {
	v, _, wiped := newSecondCluster(t, false)
	for _, accepts := range []bool{true, false} {
		v.kill(wiped)
		v.nodes[wiped].flags.AcceptsLoss = accepts
		v.start(wiped)
		v.run(5000)
	}
	clear(v.apart)
	if v.run(20_000); v.nodes[wiped].halted != "" {
		t.Errorf("the cluster that the operator has chosen has halted: %s", v.nodes[wiped].halted)
	}
}

// Both clusters write in epoch 1 at the same time, so the end of the broker's copy fits into the original log by its
// offset, its epoch and its timestamp.
func TestBrokerDoesNotContinueCopyOfSecondCluster(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprint("broker restarts ", restarts), func(t *testing.T) {
			v, leader, wiped := newSecondCluster(t, false)
			broker := v.addBroker(wiped)
			v.kill(wiped)
			for k := range 40 {
				v.create(leader, fmt.Sprint("original-", k))
				v.run(100)
			}
			v.kill(leader)
			v.settings = nil
			v.start(leader)
			v.run(10_000)
			want := broker.bytes()
			if clear(v.apart); restarts {
				v.kill(broker.id)
				v.startBroker()
			}
			if v.run(20_000); !broker.core.metadata.Diverged() {
				t.Error("the broker reports no conflict with the original cluster")
			}
			if !bytes.Equal(broker.bytes(), want) {
				t.Error("the broker has changed its copy of the second cluster's log")
			}
		})
	}
}

func TestBrokerFollowsSoleVoterIntoNewEpoch(t *testing.T) {
	v, _, sole := newSecondCluster(t, false)
	settings := v.settings
	broker := v.addBroker(sole)
	v.kill(sole)
	v.settings = settings
	v.start(sole)
	v.run(5000)
	v.create(sole, "later")
	v.run(2000)
	if _, ok := broker.core.metadata.Committed.Topic("later"); !ok || broker.core.metadata.Diverged() {
		t.Error("the broker does not follow its controller after that controller's restart")
	}
}

// addBroker starts a fourth node with an empty log. It reaches only the second cluster, and copies that cluster's log.
func (v *voters) addBroker(second int) *voterNode {
	broker := &voterNode{id: 3, history: map[stream.DirID][]byte{}}
	v.nodes = append(v.nodes, broker)
	v.isolate(broker.id)
	delete(v.apart, NodePair{broker.id, second})
	delete(v.apart, NodePair{second, broker.id})
	v.startBroker()
	if v.run(5000); len(broker.log) == 0 || !bytes.HasPrefix(v.nodes[second].bytes(), broker.bytes()) {
		v.t.Fatal("the broker has not copied the second cluster's log")
	}
	return broker
}

func (v *voters) startBroker() {
	v.settings = func(int) []contract.KeyValue {
		return []contract.KeyValue{{Key: "node.id", Value: "3"}, {Key: "process.roles", Value: "broker"},
			{Key: "controller.quorum.bootstrap.servers", Value: "h0:9093,h1:9093,h2:9093"},
			{Key: "listeners", Value: "PLAINTEXT://h3:9092"}, {Key: "controller.listener.names", Value: "CONTROLLER"}}
	}
	v.start(3)
}

// newSecondCluster starts a quorum of three voters. It then isolates a follower, and restarts that node with an empty
// disk and --standalone.
func newSecondCluster(t *testing.T, snapshots bool) (v *voters, leader, wiped int) {
	v = newVoters(t, 1)
	v.run(5000)
	leader = v.leader(-1)
	v.create(leader, "original")
	v.run(500)
	wiped = (leader + 1) % 3
	v.kill(wiped)
	v.isolate(wiped)
	n := v.nodes[wiped]
	n.log, n.synced, n.state, n.exists, n.refuse = nil, 0, nil, false, true
	n.disk, n.flags = n.disk+1, contract.QuorumStart{Founds: true, Standalone: true}
	if clear(n.history); snapshots {
		n.snapshots = map[contract.Snapshot][]byte{}
	}
	v.settings = func(int) []contract.KeyValue {
		return []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(wiped)},
			{Key: "controller.quorum.bootstrap.servers", Value: fmt.Sprintf("h%d:9093", leader)},
			{Key: "listeners", Value: fmt.Sprintf("PLAINTEXT://h%d:9092,CONTROLLER://h%[1]d:9093", wiped)},
			{Key: "controller.listener.names", Value: "CONTROLLER"},
			{Key: "metadata.log.max.snapshot.interval.ms", Value: "1000"}}
	}
	v.start(wiped)
	if v.run(10_000); !n.core.metadata.Quorum.Ready() {
		t.Fatal("the wiped voter has not started a second cluster")
	}
	return v, leader, wiped
}

func (v *voters) growSecondCluster(i int) {
	for k := range 40 {
		v.create(i, fmt.Sprint("second-", k))
		v.run(100)
	}
	if v.run(2000); v.nodes[i].snapshots != nil && len(v.nodes[i].snapshots) == 0 {
		v.t.Fatal("the second cluster has written no snapshot")
	}
}

func (n *voterNode) storeSnapshot(s contract.Store) {
	var id contract.Snapshot
	if _, err := fmt.Sscanf(path.Base(s.Slot.Name), "%d-%d.checkpoint", &id.End, &id.Epoch); err == nil &&
		n.snapshots != nil && !s.Remove {
		n.snapshots[id] = s.Bytes
	}
}

func (n *voterNode) storedSnapshots() []contract.Snapshot {
	return slices.SortedFunc(maps.Keys(n.snapshots), func(a, b contract.Snapshot) int { return int(a.End - b.End) })
}

func (n *voterNode) snapshotFile(slot contract.Slot) []byte {
	for id, file := range n.snapshots { // any order: one snapshot has the name
		if id.Slot() == slot {
			return file
		}
	}
	return nil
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

// newStaticCluster starts three voters with empty disks at a time, in milliseconds, and a broker that follows them.
func newStaticCluster(t *testing.T, at int64) *voters {
	v := &voters{t: t, rng: prng.FromNumber(1, 3), apart: map[NodePair]bool{}}
	v.run(at)
	for i := range 4 {
		v.nodes = append(v.nodes, &voterNode{id: i, history: map[stream.DirID][]byte{}, refuse: true})
	}
	for i := range 3 {
		v.start(i)
	}
	v.startStaticBroker()
	v.run(5000)
	return v
}

func (v *voters) startStaticBroker() {
	v.settings = func(int) []contract.KeyValue {
		return []contract.KeyValue{{Key: "node.id", Value: "3"}, {Key: "process.roles", Value: "broker"},
			{Key: "controller.quorum.voters", Value: "0@h0:9093,1@h1:9093,2@h2:9093"},
			{Key: "listeners", Value: "PLAINTEXT://h3:9092"}, {Key: "controller.listener.names", Value: "CONTROLLER"}}
	}
	v.start(3)
	v.settings = nil
}

func (v *voters) createTopics(n int) {
	for k := range n {
		v.create(v.leader(-1), fmt.Sprint("topic-", k))
		v.run(200)
	}
}

// checkRejectsBrokerOf connects the running broker of another cluster to this one, whose own broker has stopped.
func (v *voters) checkRejectsBrokerOf(other *voters) {
	broker := other.nodes[3]
	broker.life = v.nodes[3].life // so that it gets no events of the node that it replaces
	v.nodes[3] = broker
	want := broker.bytes()
	v.run(20_000)
	for _, n := range v.nodes[:3] {
		if n.halted != "" {
			v.t.Errorf("the original controller %d has halted: %s", n.id, n.halted)
		}
	}
	if kept := bytes.Equal(broker.bytes(), want); !kept || !broker.core.metadata.Diverged() {
		v.t.Errorf("the broker has kept its log: %t, and reports a conflict: %t", kept, broker.core.metadata.Diverged())
	}
}

// Both clusters write in the same epoch at the same time, so the end of the broker's log fits into the original log.
func TestSecondClusterWithSeveralVotersIsDetected(t *testing.T) {
	original, second := newStaticCluster(t, 1000), newStaticCluster(t, 2000)
	original.kill(3)
	original.createTopics(40)
	second.createTopics(3)
	original.checkRejectsBrokerOf(second)
}

// The second cluster has written a longer log while the original controllers were down, as if they had been restored.
func TestFollowerOfSecondClusterDoesNotStopOriginalController(t *testing.T) {
	original, second := newStaticCluster(t, 1000), newStaticCluster(t, 10_000)
	second.createTopics(40)
	for i := range 4 {
		original.kill(i)
	}
	original.run(30_000)
	for i := range 3 {
		original.start(i)
	}
	original.run(5000)
	original.checkRejectsBrokerOf(second)
}
