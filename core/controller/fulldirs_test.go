package controller

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// reportFull sends a heartbeat in which a broker reports these directories as full.
func (w *world) reportFull(id record.NodeID, dirs ...record.UUID) FullDirs {
	w.t.Helper()
	var full FullDirs
	for _, dir := range dirs {
		full = append(full, FullDir{id, dir})
	}
	return ReadFullDirs(&w.heartbeat(id, func(r *kmsg.BrokerHeartbeatRequest) { full.Tag(&r.UnknownTags) }).UnknownTags)
}

func (w *world) fillDisks(ids ...record.NodeID) {
	w.t.Helper()
	for _, id := range ids {
		w.reportFull(id, image.DirUnassigned)
	}
}

func TestFullBrokersLeaveLeadershipAndISR(t *testing.T) {
	for _, c := range []struct {
		name         string
		minISR       string
		fenced, full []record.NodeID
		leader       record.NodeID
		isr, elr     []record.NodeID
	}{
		{"leader", "2", nil, nodes(1), 2, nodes(2, 3), nil},
		{"follower", "2", nil, nodes(3), 1, nodes(1, 2), nil},
		{"two, and one is enough", "1", nil, nodes(1, 2), 3, nodes(3), nil},
		{"two, and the second is needed", "2", nil, nodes(1, 2), 3, nodes(2, 3), nil},
		{"all", "2", nil, nodes(3, 2, 1), 1, nodes(1, 2), nil},
		{"leader, and all are needed", "3", nil, nodes(1), 2, nodes(1, 2, 3), nil},
		{"the only in-sync replica", "2", nodes(3, 2), nodes(1), 1, nodes(1), nodes(2)},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := reassignmentCluster(t, c.minISR, 1, 2, 3)
			for _, id := range c.fenced {
				w.silence(id)
			}
			w.fillDisks(c.full...)
			w.want("t", c.leader, c.isr, c.elr)
			next := w.s.Next
			if w.fillDisks(c.full...); w.s.Next != next {
				t.Error("a repeated report writes records")
			}
		})
	}
}

func TestFullReplicaReturnsOnlyWithSpaceOrWhenNeeded(t *testing.T) {
	w := reassignmentCluster(t, "2", 1, 2, 3, 4)
	w.silence(4)
	w.fillDisks(1)
	if code := w.alter("t", 2, nil, 1, 2, 3); code != errcode.IneligibleReplica {
		t.Errorf("a proposal that adds only the full replica: %v", code)
	}
	w.up(4)
	w.alter("t", 2, nil, 1, 2, 3, 4) // sent by a leader that is unaware of full directories
	w.want("t", 2, nodes(2, 3, 4), nil)

	w.silence(3)
	w.silence(4)
	w.alter("t", 2, nil, 1, 2)
	w.want("t", 2, nodes(1, 2), nil)
	if records, _ := w.s.Rebalance(w.img); len(records) > 0 {
		t.Error("leadership returns to the full replica")
	}
	w.reportFull(1)
	records, _ := w.s.Rebalance(w.img)
	w.take(records)
	w.want("t", 1, nodes(1, 2), nil)
}

func TestFullReplicaLeadsUntilAnotherIsInSync(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2)
	w.fillDisks(1)
	w.want("t", 2, nodes(2), nil)
	w.reportFull(1)
	w.fillDisks(2)
	w.want("t", 2, nodes(2), nil)
	if code := w.alter("t", 2, nil, 1, 2); code != errcode.NewLeaderElected {
		t.Errorf("the full leader got %v", code)
	}
	w.want("t", 1, nodes(1), nil)
}

func TestOnlyTheFullDirectoryIsAvoided(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2)
	w.topic("u", on(1, 2))
	for name, dir := range map[string]record.UUID{"t": {8, 1}, "u": {9, 1}} { // any order: independent cases
		topic, _ := w.img.Topic(name)
		c := image.NewPartitionChange()
		c.TopicID, c.Directories = topic.ID, []record.UUID{dir, image.DirUnassigned}
		w.take([]image.Record{c})
	}
	w.reportFull(1, record.UUID{9, 1})
	w.want("t", 1, nodes(1, 2), nil)
	w.want("u", 2, nodes(2), nil)
	if got := w.reportFull(2); !slices.Equal(got, FullDirs{{1, record.UUID{9, 1}}}) {
		t.Errorf("another broker receives %v", got)
	}
}

func TestPlacementAvoidsFullBrokers(t *testing.T) {
	for _, c := range []struct {
		name              string
		racks             string // one letter for each of the brokers 1, 2, ...
		full              []record.NodeID
		factor            int16
		replica, isLeader bool // whether broker 1 has that role for any partition
	}{
		{"enough others", "aaa", nodes(1), 2, false, false},
		{"too few others", "aaa", nodes(1), 3, true, false},
		{"enough other racks", "abc", nodes(1), 2, false, false},
		{"too few other racks", "abbcc", nodes(1), 3, true, false},
		{"all are full", "aaa", nodes(1, 2, 3), 2, true, true},
	} {
		w := newWorld(t, true)
		for i, rack := range c.racks {
			cfg := *w.s.Config
			cfg.Rack = string(rack)
			w.s.Config = &cfg
			w.up(record.NodeID(i + 1))
		}
		w.fillDisks(c.full...)
		w.topic("t", func(t *kmsg.CreateTopicsRequestTopic) { t.NumPartitions, t.ReplicationFactor = 12, c.factor })
		grow := kmsg.NewPtrCreatePartitionsRequest()
		grow.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "t", Count: 24}}
		records, _ := w.s.CreatePartitions(w.img, grow)
		w.take(records)
		topic, _ := w.img.Topic("t")
		var replica, inSync, preferred bool
		for _, p := range topic.Partitions {
			replica, inSync = replica || slices.Contains(p.Replicas, 1), inSync || slices.Contains(p.Isr, 1)
			preferred = preferred || p.Replicas[0] == 1
		}
		if len(topic.Partitions) != 24 || replica != c.replica || preferred != c.isLeader || inSync != c.isLeader {
			t.Errorf("%s: %d partitions; broker 1 is a replica: %t, in sync: %t, preferred leader: %t", c.name,
				len(topic.Partitions), replica, inSync, preferred)
		}
	}
}

func TestExplicitAssignmentsWithAFullBroker(t *testing.T) {
	w := reassignmentCluster(t, "1", 2, 3)
	w.fillDisks(1, 3)
	w.topic("u", on(1, 2))
	w.want("u", 2, nodes(2), nil)
	if code := w.reassign(reassignmentRequest("t", 0, []int32{1, 2})); code != errcode.InvalidReplicaAssignment {
		t.Errorf("a reassignment that adds the full broker: %v", code)
	}
	w.move(3, 2, 4) // an existing replica on a full broker may stay
}

func TestFullFollowerWithRackBumpsLeaderEpoch(t *testing.T) {
	w := newWorld(t, true)
	cfg := *w.s.Config
	cfg.Replication.NearestReplica, cfg.Rack = true, "b"
	w.s.Config = &cfg
	w.up(1, 2)
	w.topic("t", on(1, 2))
	if w.fillDisks(2); w.partition("t").LeaderEpoch == 0 {
		t.Error("consumers are not recalled from the follower that has left the ISR")
	}
}

func TestMalformedOrForeignFullDirsAreIgnored(t *testing.T) {
	w := reassignmentCluster(t, "1", 1, 2)
	w.heartbeat(1, func(r *kmsg.BrokerHeartbeatRequest) { r.UnknownTags.Set(tagFullDirs, []byte{0, 0, 0, 1}) })
	w.heartbeat(2, func(r *kmsg.BrokerHeartbeatRequest) { FullDirs{{1, image.DirUnassigned}}.Tag(&r.UnknownTags) })
	w.want("t", 1, nodes(1, 2), nil)
}
