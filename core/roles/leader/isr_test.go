package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// A fetch with a broker epoch that is not in the leader's metadata yet must not advance the high watermark. The
// controller may already have removed that follower from the ISR, so acknowledged records could be lost.
func TestFetchWithUnknownBrokerEpochIsIgnored(t *testing.T) {
	c, rep, fetchWithEpoch := leaderWithLaggingFollower(t)
	c.registerBroker(t, 2, 7)
	before := rep.HighWatermark()
	for _, x := range []struct {
		epoch int64
		moves bool
	}{{-1, false}, {9, false}, {7, true}} {
		c.leader.updateFollowerFetchState(fetchWithEpoch(x.epoch))
		if moved := rep.HighWatermark() > before; moved != x.moves {
			t.Errorf("a fetch with broker epoch %d, and 7 is known: the high watermark moves from %d to %d", x.epoch,
				before, rep.HighWatermark())
		}
	}
}

// A fetch with an unknown broker epoch takes effect as soon as the leader applies the registration, because a caught-up
// follower does not repeat the partition in its session.
func TestDeferredFetchCountsAfterRegistration(t *testing.T) {
	c, rep, fetchWithEpoch := leaderWithLaggingFollower(t)
	c.leader.updateFollowerFetchState(fetchWithEpoch(9))
	for epoch := int64(7); epoch <= 9; epoch++ {
		want := rep.Ends.Log - 1
		if epoch == 9 {
			want++
		}
		c.registerBroker(t, 2, epoch)
		if c.leader.RetryFollowerStates(); rep.HighWatermark() != want {
			t.Errorf("broker epoch %d is known, and the fetch has epoch 9: the high watermark is %d, want %d", epoch,
				rep.HighWatermark(), want)
		}
	}
}

// The fetch also waits for pending local changes, because the ISR may predate the registration.
func TestDeferredFetchWaitsForLocalChanges(t *testing.T) {
	c, rep, fetchWithEpoch := leaderWithLaggingFollower(t)
	c.registerBroker(t, 2, 9)
	c.replica.LocalChanges = append(c.replica.LocalChanges, rep.ID)
	c.leader.updateFollowerFetchState(fetchWithEpoch(9))
	for _, want := range []record.Offset{rep.Ends.Log - 1, rep.Ends.Log} {
		if c.leader.RetryFollowerStates(); rep.HighWatermark() != want {
			t.Errorf("%d pending local changes: the high watermark is %d, want %d", len(c.replica.LocalChanges),
				rep.HighWatermark(), want)
		}
		c.replica.LocalChanges = nil
	}
}

// leaderWithLaggingFollower returns a leader with broker 2 in the ISR and one record that broker 2 has not
// acknowledged. The returned function builds a fetch from that broker.
func leaderWithLaggingFollower(
	t *testing.T,
) (c *node, rep *replica.Replica, fetchWithEpoch func(brokerEpoch int64) *api.FetchRequest) {
	c, rep = newNode(t)
	a := *rep.Assigned()
	a.LeaderEpoch, a.PartitionEpoch, a.Replicas, a.ISR = a.LeaderEpoch+1, a.PartitionEpoch+
		1, []record.NodeID{c.Self, 2}, []record.NodeID{c.Self, 2}
	rep.Assign(a, 0, &partition.Facts{})
	rep.Append(&record.Batch{Count: 1, Size: 70}, 0, 0)
	rep.OnWritten(rep.Generation, rep.Ends.Log, &partition.Facts{})
	rep.OnDurable(rep.Generation, rep.Ends.Log, &partition.Facts{})
	return c, rep, func(brokerEpoch int64) *api.FetchRequest {
		return &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: brokerEpoch, Partitions: []api.FetchPartition{
			{Topic: rep.Topic, Offset: rep.Ends.Log, CurrentEpoch: a.LeaderEpoch, LastFetchedEpoch: a.LeaderEpoch}}}
	}
}

// registerBroker adds a broker to the committed metadata image.
func (c *node) registerBroker(t *testing.T, id record.NodeID, epoch int64) {
	t.Helper()
	at := c.Committed.At()
	at.Offset++
	img, err := c.Committed.Replay([]image.Record{&image.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch}}, at)
	if err != nil {
		t.Fatal(err)
	}
	c.Committed = img
}
