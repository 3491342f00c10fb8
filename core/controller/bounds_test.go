package controller

import (
	"testing"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

var boundedPartition = stream.ID{Topic: record.UUID{1}}

// boundedCluster has one partition, which broker 1 leads in epoch 5, and whose log start is 10.
func boundedCluster(t *testing.T) *image.Image {
	marker, self := []image.FeatureRange{{Name: image.DeletionMarker, Max: 1}}, []record.NodeID{1}
	return replay(t, image.Empty(), []image.Record{
		&image.RegisterBrokerRecord{BrokerID: 1, Features: marker},
		&image.RegisterControllerRecord{ControllerID: 1, Features: marker},
		&image.TopicRecord{Name: "a", ID: boundedPartition.Topic, Bounded: true},
		&image.PartitionRecord{TopicID: boundedPartition.Topic, Replicas: self, Isr: self, Leader: 1, LeaderEpoch: 5},
		&image.NoOpRecord{Bounds: []image.PartitionBounds{proposal(4, 10)}},
	})
}

func proposal(epoch record.Epoch, start record.Offset) image.PartitionBounds {
	return image.PartitionBounds{ID: boundedPartition, Epoch: epoch, Bounds: stream.Bounds{Start: start}}
}

func TestOnlyTheLeaderMovesTheLogStart(t *testing.T) {
	for name, c := range map[string]struct {
		from     record.NodeID
		proposal image.PartitionBounds
		accepted bool
	}{
		"a higher start":        {1, proposal(5, 11), true},
		"a retry":               {1, proposal(5, 10), false},
		"an overtaken proposal": {1, proposal(5, 9), false},
		"a deposed leader":      {1, proposal(4, 11), false},
		"another broker":        {2, proposal(5, 11), false},
		"a negative start":      {1, proposal(5, -1), false},
		"an unknown partition":  {1, image.PartitionBounds{}, false},
	} {
		records := commitBounds(boundedCluster(t), c.from, []image.PartitionBounds{c.proposal})
		if len(records) > 0 != c.accepted {
			t.Errorf("%s: got the records %v, want accepted: %t", name, records, c.accepted)
		}
	}
}

// Apache Kafka and earlier releases delete records without a commit, which must not count as damage later.
func TestNodeWithoutBoundsVoidsThem(t *testing.T) {
	for _, r := range []image.Record{&image.RegisterBrokerRecord{BrokerID: 2},
		&image.RegisterControllerRecord{ControllerID: 2}} {
		img := replay(t, boundedCluster(t), []image.Record{r})
		if b, found := img.Bounds(boundedPartition); found {
			t.Errorf("after %v, the partition has the bounds %+v", r.Type(), b)
		}
		created := &image.TopicRecord{}
		BoundNewTopics(img, []image.Record{created})
		if created.Bounded || commitBounds(img, 1, []image.PartitionBounds{proposal(5, 11)}) != nil {
			t.Errorf("after %v, the controller still commits bounds", r.Type())
		}
	}
}
