package leader

import (
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

// The leader returns a preferred read replica only if that follower can serve the consumer.
func TestPreferredReadReplicaMustBeAbleToServe(t *testing.T) {
	type scenario struct {
		broker           image.RegisterBrokerRecord
		isr              []record.NodeID
		offset           record.Offset
		now              contract.Instant
		leaderNoSelector bool
	}
	const served = "nothing is wrong"
	for name, change := range map[string]func(*scenario){ // any order: independent cases
		served:                    func(*scenario) {},
		"no such listener":        func(w *scenario) { w.broker.EndPoints[0].Name = "OTHER" },
		"fenced":                  func(w *scenario) { w.broker.Fenced = true },
		"shutting down":           func(w *scenario) { w.broker.InControlledShutdown = true },
		"log directory offline":   func(w *scenario) { w.broker.LogDirs = []record.UUID{{9}} },
		"not in sync":             func(w *scenario) { w.isr = w.isr[:1] },
		"lacks the offset":        func(w *scenario) { w.offset = 3 },
		"no controller":           func(w *scenario) { w.now = 60e9 },
		"leader without selector": func(w *scenario) { w.leaderNoSelector = true },
	} {
		n, rep := newNode(t)
		rack, dir, both := "b", record.UUID{8}, []record.NodeID{n.Self, 2}
		w := scenario{isr: both, broker: image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 5, Rack: &rack,
			LogDirs: []record.UUID{dir}, EndPoints: []image.Endpoint{{Name: "CLIENTS"}}}}
		change(&w)
		n.Config.Replication.NearestReplica, n.Now.Mono = !w.leaderNoSelector, w.now
		n.commit(t, &w.broker, &image.PartitionRecord{TopicID: rep.ID.Topic, Replicas: both, Isr: both, Leader: n.Self,
			Directories: []record.UUID{{15: 200}, dir}})
		n.assign(rep, n.Self, w.isr...)
		n.fetch(rep, 2, "", 2)
		*n.Effects = contract.Effects{}
		r := &contract.Request{Key: api.Fetch, Fetch: &api.FetchRequest{ReplicaID: record.NoNode, Rack: rack,
			SessionEpoch: api.FinalSessionEpoch, Partitions: []api.FetchPartition{{Topic: rep.Topic, Offset: w.offset,
				CurrentEpoch: record.NoEpoch, LastFetchedEpoch: record.NoEpoch}}}}
		r.Listener = "CLIENTS"
		n.leader.OnFetch(r)
		sent := len(n.Effects.Replies) == 1 && n.Effects.Replies[0].Fetch.Partitions[0].Redirects
		if sent != (name == served) {
			t.Errorf("%s: the consumer is sent to the follower: %t", name, sent)
		}
	}
}

// A restored partition directory can hold batches that were never committed, below the checkpointed high watermark.
func TestShortenedFollowerServesNoConsumer(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, 2, 2, n.Self)
	rep.Learn(rep.Ends.Log, &partition.Facts{})
	rep.Lost = []contract.OffsetRange{{From: 1, To: rep.Ends.Log}}
	if r := n.fetch(rep, record.NoNode, "a", 0); r == nil || !r.Redirects || r.Preferred != 2 {
		t.Errorf("the consumer must be sent to the leader, got %+v", r)
	}
}
