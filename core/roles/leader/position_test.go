package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

// A follower that receives no error assumes that the leader has recorded its fetch offset.
func TestPositionCountsIfEpochArrivesBeforeResponse(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, n.Self, n.Self)
	epoch := rep.Assigned().LeaderEpoch
	position := func(epoch record.Epoch, offset record.Offset) api.FetchPartition {
		return api.FetchPartition{Topic: rep.Topic, Partition: rep.ID.Partition, Offset: offset, MaxBytes: 1 << 20,
			CurrentEpoch: epoch, LastFetchedEpoch: record.NoEpoch}
	}
	// The first entry represents another partition, whose records make the fetch wait for the disk.
	n.leader.OnFetch(&contract.Request{Key: api.Fetch, Fetch: &api.FetchRequest{ReplicaID: 2,
		ReplicaEpoch: n.BrokerEpochOf(2), MaxBytes: 1 << 20, SessionEpoch: api.FinalSessionEpoch,
		Partitions: []api.FetchPartition{position(epoch, 0), position(epoch+1, rep.Ends.Log)}}})
	if len(n.Effects.Jobs) != 1 {
		t.Fatalf("the fetch must wait for one read, got %+v", n.Effects.Jobs)
	}
	n.assign(rep, n.Self, n.Self)
	n.leader.OnLocated(n.Effects.Jobs[0].ID, &contract.Located{Partitions: make([]contract.LocatedPartition, 1)})
	code := n.Effects.Replies[0].Fetch.Partitions[1].Err
	if code != errcode.None || rep.Claimed(2) != rep.Ends.Log {
		t.Errorf("error %v and follower position %d, want no error and %d", code, rep.Claimed(2), rep.Ends.Log)
	}
}
