package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica/fetch"
)

func TestFollowerIsServedWhenItsSessionOutgrowsTheCache(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, n.Self, n.Self, 2)
	sessions := &n.leader.replica.Followers.Sessions
	*sessions = fetch.NewSessions(1)
	sessions.Scale(20) // space for one partition
	ask := func(topic string, session, epoch int32) *api.FetchResponse {
		*n.Effects = contract.Effects{}
		partition := api.FetchPartition{Topic: topic, Partition: rep.ID.Partition, Offset: rep.Ends.Log,
			MaxBytes: 1 << 20, CurrentEpoch: rep.Assigned().LeaderEpoch, LastFetchedEpoch: record.NoEpoch}
		n.leader.OnFetch(&contract.Request{Conn: 1, Key: api.Fetch, Fetch: &api.FetchRequest{ReplicaID: 2,
			ReplicaEpoch: n.BrokerEpochOf(2), MaxBytes: 1 << 20, SessionID: session, SessionEpoch: epoch,
			Partitions: []api.FetchPartition{partition}}})
		return n.Effects.Replies[0].Fetch
	}
	session := ask("another", 0, api.InitialSessionEpoch).SessionID
	got := ask(rep.Topic, session, 1)
	if session == 0 || got.Err != errcode.None || got.SessionID != 0 || len(got.Partitions) != 1 {
		t.Errorf("session %d: got %+v, want the added partition and no session", session, got)
	}
}
