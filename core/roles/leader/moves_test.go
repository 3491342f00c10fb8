package leader

import (
	"slices"
	"testing"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// commit applies records to the committed metadata image.
func (n *node) commit(t *testing.T, records ...image.Record) {
	t.Helper()
	img, err := n.Committed.Replay(records, n.Committed.At())
	if err != nil {
		t.Fatal(err)
	}
	n.Committed = img
}

// assign sets the leader and the ISR of a replica in a new epoch. The other replicas are on brokers 2 and 3.
func (n *node) assign(rep *replica.Replica, leader record.NodeID, isr ...record.NodeID) {
	a := *rep.Assigned()
	a.Leader, a.LeaderEpoch, a.PartitionEpoch = leader, a.LeaderEpoch+1, a.PartitionEpoch+1
	a.Replicas, a.ISR = []record.NodeID{n.Self, 2, 3}, isr
	rep.Assign(a, 0, &partition.Facts{})
}

// fetch sends a fetch for a replica and returns the immediate response, or nil if there is none.
func (n *node) fetch(rep *replica.Replica, by record.NodeID, rack string, offset record.Offset) *api.FetchResult {
	*n.Effects = contract.Effects{}
	n.leader.OnFetch(&contract.Request{Conn: contract.ConnID(n.NewID()), Key: api.Fetch, Fetch: &api.FetchRequest{
		ReplicaID: by, ReplicaEpoch: n.BrokerEpochOf(by), Rack: rack, MaxWaitMs: 500, MinBytes: 1, MaxBytes: 1 << 20,
		SessionEpoch: api.FinalSessionEpoch, Partitions: []api.FetchPartition{{Topic: rep.Topic,
			Partition: rep.ID.Partition, Offset: offset, MaxBytes: 1 << 20, CurrentEpoch: rep.Assigned().LeaderEpoch,
			LastFetchedEpoch: record.NoEpoch}}}})
	if len(n.Effects.Replies) == 0 {
		return nil
	}
	return &n.Effects.Replies[0].Fetch.Partitions[0]
}

func TestLeaderThrottlesOnlyOutOfSyncFollowers(t *testing.T) {
	n, rep := newNode(t)
	rate, all := "1000", config.All
	n.commit(t, &image.ConfigRecord{ResourceType: image.ResourceBroker, Name: config.LeaderThrottledRate, Value: &rate},
		&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: rep.Topic,
			Name: config.LeaderThrottledReplicas, Value: &all})
	n.assign(rep, n.Self, n.Self, 2)
	n.fetch(rep, 2, "", rep.Ends.Log)
	n.Now.Mono += 1e9
	reads := func(by record.NodeID) []contract.Job {
		n.fetch(rep, by, "", 0)
		return slices.Clone(n.Effects.Jobs)
	}
	if jobs := reads(3); len(jobs) != 1 || jobs[0].Locate[0].MaxBytes != 100 {
		t.Fatalf("the first fetch reads %+v, want a tenth of a second's bytes", jobs)
	}
	n.leader.pace.Spend(n.NowMs(), 1000, 600)
	if jobs := reads(3); len(jobs) > 0 || len(n.Effects.Replies) > 0 {
		t.Fatalf("above the rate it reads %+v and returns %+v", jobs, n.Effects.Replies)
	}
	if len(reads(record.NoNode)) != 1 || len(reads(2)) != 1 {
		t.Fatal("a consumer, or a member of the ISR, waits")
	}
	if n.Now.Mono += 500e6; len(reads(3)) != 1 {
		t.Fatal("the fetch is still throttled after the delay")
	}
}

func TestConsumersAreSentToTheirRack(t *testing.T) {
	n, rep := newNode(t)
	n.Config.Replication.NearestReplica, n.Config.Rack = true, "a"
	for id, rack := range []string{2: "b", 3: "c"} {
		if rack != "" {
			n.commit(t, &image.RegisterBrokerRecord{BrokerID: record.NodeID(id), BrokerEpoch: 5, Rack: &rack})
		}
	}
	n.assign(rep, n.Self, n.Self, 2)
	n.fetch(rep, 2, "", rep.Ends.Log)
	n.fetch(rep, 3, "", rep.Ends.Log)
	if r := n.fetch(rep, record.NoNode, "b", 0); r == nil || !r.Redirects || r.Preferred != 2 || len(r.Extents) > 0 {
		t.Errorf("a consumer in the rack of a follower got %+v", r)
	}
	for _, rack := range []string{"", "a", "c", "d"} { // the replica in rack c is not in sync
		if r := n.fetch(rep, record.NoNode, rack, 0); r != nil || len(n.Effects.Jobs) != 1 {
			t.Errorf("a consumer in rack %q is not served by the leader: %+v", rack, r)
		}
	}
}

func TestFollowerServesConsumersOnlyWhileInSync(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, 2, 2, n.Self)
	rep.Learn(rep.Ends.Log, &partition.Facts{})
	rejected := func(rack string, offset record.Offset) bool {
		r := n.fetch(rep, record.NoNode, rack, offset)
		if rack == "" {
			return r != nil && r.Err == errcode.NotLeaderOrFollower
		}
		return r != nil && r.Redirects && r.Preferred == 2 && len(r.Extents) == 0
	}
	if rejected("a", 0) || len(n.Effects.Jobs) != 1 || rejected("a", rep.Ends.Log) {
		t.Error("committed records are not served")
	}
	if !rejected("", 0) || !rejected("a", rep.Ends.Log+1) {
		t.Error("the follower did not send the consumer to the leader")
	}
	if n.assign(rep, 2, 2); !rejected("a", 0) {
		t.Error("the follower serves while it is out of sync")
	}
	n.assign(rep, 2, 2, n.Self)
	if n.Now.Mono += 60e9; !rejected("a", 0) {
		t.Error("the follower serves after a minute without controller contact")
	}
}

func TestFetchOfKafkasFollowerWaitsForItsEpoch(t *testing.T) {
	n, rep := newNode(t)
	n.commit(t, &image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 5})
	n.assign(rep, 3, 3, 2, n.Self)
	early := func() {
		*n.Effects = contract.Effects{}
		n.leader.OnFetch(&contract.Request{Key: api.Fetch, Fetch: &api.FetchRequest{ReplicaID: 2, ReplicaEpoch: 5,
			MaxWaitMs: 500, SessionEpoch: api.FinalSessionEpoch, Partitions: []api.FetchPartition{{Topic: rep.Topic,
				Offset: rep.Ends.Log, CurrentEpoch: rep.Assigned().LeaderEpoch + 1, LastFetchedEpoch: record.NoEpoch}}}})
		if n.leader.ServeEarly(); len(n.Effects.Replies) > 0 {
			t.Fatalf("it is rejected: %+v", n.Effects.Replies[0].Fetch)
		}
	}
	early()
	n.assign(rep, n.Self, n.Self, 2)
	n.leader.ServeEarly()
	if r := n.Effects.Replies; len(r) != 1 || r[0].Fetch.Partitions[0].Err != errcode.None ||
		rep.HighWatermark() != rep.Ends.Log {
		t.Fatalf("when this node leads: %+v, and the high watermark is %d", r, rep.HighWatermark())
	}
	early()
	n.leader.FetchDue(n.leader.earlyFetches[0].timer)
	if r := n.Effects.Replies; len(r) != 1 || r[0].Fetch.Partitions[0].Err != errcode.UnknownLeaderEpoch {
		t.Fatalf("after the timeout: %+v", r)
	}
}
