package leader

import (
	"slices"
	"testing"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/partition"
	"odradek/core/record"
	"odradek/core/replica"
)

// commit changes the committed image.
func (n *node) commit(t *testing.T, records ...image.Record) {
	t.Helper()
	img, err := n.Committed.Replay(records, n.Committed.At())
	if err != nil {
		t.Fatal(err)
	}
	n.Committed = img
}

// assign gives a replica a leader, and brokers 2 and 3 as the others.
func (n *node) assign(rep *replica.Replica, leader record.NodeID, isr ...record.NodeID) {
	a := *rep.Assigned()
	a.Leader, a.LeaderEpoch, a.PartitionEpoch = leader, a.LeaderEpoch+1, a.PartitionEpoch+1
	a.Replicas, a.ISR = []record.NodeID{n.Self, 2, 3}, isr
	rep.Assign(a, 0, &partition.Facts{})
}

// fetch asks for a replica's records, and returns what the Step answers; nil: nothing.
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

func TestLeaderThrottlesWhoCatchesUp(t *testing.T) {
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
		t.Fatalf("above the rate it reads %+v and answers %+v", jobs, n.Effects.Replies)
	}
	if len(reads(record.NoNode)) != 1 || len(reads(2)) != 1 {
		t.Fatal("a consumer, or a member of the ISR, waits")
	}
	if n.Now.Mono += 500e6; len(reads(3)) != 1 {
		t.Fatal("it waits when all is paid for")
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
		t.Errorf("a consumer in the rack of a follower hears %+v", r)
	}
	for _, rack := range []string{"", "a", "c", "d"} { // the replica in c is not in sync
		if r := n.fetch(rep, record.NoNode, rack, 0); r != nil || len(n.Effects.Jobs) != 1 {
			t.Errorf("a consumer in rack %q is not served by the leader: %+v", rack, r)
		}
	}
}

func TestFollowerServesWhatItCanVouchFor(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, 2, 2, n.Self)
	rep.Learn(rep.Ends.Log, &partition.Facts{})
	refused := func(rack string, offset record.Offset) bool {
		r := n.fetch(rep, record.NoNode, rack, offset)
		if rack == "" {
			return r != nil && r.Err == errcode.NotLeaderOrFollower
		}
		return r != nil && r.Redirects && r.Preferred == 2 && len(r.Extents) == 0
	}
	if refused("a", 0) || len(n.Effects.Jobs) != 1 || refused("a", rep.Ends.Log) {
		t.Error("what is committed is not served")
	}
	if !refused("", 0) || !refused("a", rep.Ends.Log+1) {
		t.Error("it serves who names no rack, or says that an offset is out of range")
	}
	if n.assign(rep, 2, 2); !refused("a", 0) {
		t.Error("it serves when it has fallen behind")
	}
	n.assign(rep, 2, 2, n.Self)
	if n.Now.Mono += 60e9; !refused("a", 0) {
		t.Error("it serves when it has not heard from the controller for a minute")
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
			t.Fatalf("it is refused: %+v", n.Effects.Replies[0].Fetch)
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
	n.leader.FetchDue(n.leader.early[0].timer)
	if r := n.Effects.Replies; len(r) != 1 || r[0].Fetch.Partitions[0].Err != errcode.UnknownLeaderEpoch {
		t.Fatalf("when its time is up: %+v", r)
	}
}
