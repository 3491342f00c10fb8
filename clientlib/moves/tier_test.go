package moves

import (
	"strings"
	"testing"

	"odradek/clientlib"
)

func TestMoveOfATieredPartition(t *testing.T) {
	tp := partition{Topic: "a"}
	s := &Survey{Brokers: make([]Broker, 2),
		Topics: []clientlib.Topic{{Name: "a",
			Partitions: []clientlib.Partition{{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}}}},
		Moving: []clientlib.Reassignment{{TopicPartition: tp, Replicas: []int32{1, 2}, Adding: []int32{2}}}}
	leader, follower := &s.Brokers[0], &s.Brokers[1]
	leader.ID, follower.ID = 1, 2
	leader.Dirs = []clientlib.LogDir{{Broker: 1, Replicas: []clientlib.Replica{{Topic: "a", Bytes: 900}}}}
	leader.tier.Partitions = []clientlib.TierPartition{{TopicPartition: tp, Tiered: true, StoredBytes: 5000,
		CopyBytes: 100}}
	s.index(nil)
	s.indexTier()
	if p := new(Watcher).Progress(t.Context(), nil, s)[0]; p.Left != 100 || p.Blocked {
		t.Errorf("with a working store: %+v", p)
	}
	follower.tier.StoreError = "403 Forbidden"
	if p := new(Watcher).Progress(t.Context(), nil, s)[0]; !p.Blocked ||
		!strings.HasPrefix(p.WaitsFor, "broker 2 cannot use the object store") || !strings.Contains(p.WaitsFor, "403") {
		t.Errorf("with a failing store: %+v", p)
	}
}
