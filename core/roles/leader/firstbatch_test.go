package leader

import (
	"math"
	"slices"
	"testing"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

const (
	stored   = errcode.None
	rejected = errcode.NotEnoughReplicas
)

// attempt is a batch of two records, with the time at which it arrives and the expected result.
type attempt struct {
	atMs     int64
	sequence int32
	want     errcode.Code
}

// history describes what a partition can know about the producer 7.
type history int

const (
	olderThanProducer history = iota // the producer's ID was allocated after the log was created
	recreated                        // the ID is older than the log
	expired                          // the partition has discarded the producer
)

func leaderWith(t *testing.T, h history) (*node, *replica.Replica) {
	n, rep := newNode(t)
	if h == recreated {
		img, err := n.Committed.Replay([]image.Record{&image.ProducerIDsRecord{NextProducerID: 1000}},
			image.At{Offset: n.Committed.Offset() + 1})
		if err != nil {
			t.Fatal(err)
		}
		n.Committed = img
	}
	n.replica.RestoreProducers(rep, nil)
	if h == expired {
		n.replica.RestoreProducers(rep, []producer.Entry{{ID: 7}})
		rep.Producers.Evict(0, 1)
	}
	assigned := *rep.Assigned()
	assigned.LeaderEpoch++ // a leader change alone is no proof
	rep.Assign(assigned, 0, &partition.Facts{})
	return n, rep
}

func TestFirstBatchIsNotOvertaken(t *testing.T) {
	const full = errcode.KafkaStorageError
	for name, c := range map[string]struct {
		history
		attempts []attempt
	}{
		"the first batch arrives late": {olderThanProducer, []attempt{{0, 2, rejected}, {1, 4, rejected},
			{30_000, 0, stored}, {30_000, 2, stored}}},
		"an election has lost the first batch": {olderThanProducer, []attempt{{0, 8, rejected}, {0, 10, rejected},
			{1, 8, stored}, {1, 10, stored}}},
		"the topic was recreated":     {recreated, []attempt{{0, 8, stored}}},
		"the state has expired":       {expired, []attempt{{0, 8, stored}}},
		"the leader has rejected it":  {expired, []attempt{{0, 0, full}, {1, 2, rejected}, {2, 0, stored}}},
		"the client abandons a batch": {recreated, []attempt{{0, 8, full}, {retryWaitMs, 10, stored}}},
		"another leader has stored it in a deleted topic": {recreated, []attempt{{0, 0, full}, {1, 50, rejected},
			{2, 50, stored}}},
		"the sequence wraps": {recreated, []attempt{{0, math.MaxInt32 - 1, full}, {1, 0, rejected},
			{2, 2, rejected}, {3, math.MaxInt32 - 1, stored}, {3, 0, stored}}},
	} {
		n, rep := leaderWith(t, c.history)
		for i, a := range c.attempts {
			n.Now.Mono, n.logdir.Dirs[0].Free = contract.Instant(a.atMs*1_000_000), 1<<30
			if a.want == full {
				n.logdir.Dirs[0].Free = 0
			}
			if got := n.produce(t, rep, a.sequence); got.Err != a.want {
				t.Errorf("%s: attempt %d got %v, want %v", name, i, got.Err, a.want)
			}
		}
	}
}

// request sends batches, and returns their errors if the leader responds at once.
func (n *node) request(batches ...api.ProducePartition) (codes []errcode.Code) {
	*n.Effects = contract.Effects{}
	n.leader.OnProduce(&contract.Request{Key: api.Produce,
		Produce: &api.ProduceRequest{Acks: -1, TimeoutMs: 1000, Partitions: batches}})
	for _, reply := range n.Effects.Replies {
		for _, result := range reply.Produce.Partitions {
			codes = append(codes, result.Err)
		}
	}
	return codes
}

func TestOvertakingBatchFailsItsWholeRequest(t *testing.T) {
	n, rep := leaderWith(t, olderThanProducer)
	end := rep.Ends.Log
	to := func(b record.Batch) api.ProducePartition {
		return api.ProducePartition{Topic: rep.Topic, Partition: rep.ID.Partition, Batch: b}
	}
	got := n.request(to(batchOf(t, 6, 0)), to(batchOf(t, 7, 2)), to(batchOf(t, 8, 0)))
	if want := []errcode.Code{rejected, rejected, rejected}; !slices.Equal(got, want) || rep.Ends.Log != end {
		t.Errorf("got %v and %d new records, want %v and none", got, rep.Ends.Log-end, want)
	}
}

// A client can learn of a new topic before its leader does (KAFKA-15591).
func TestBatchForUnknownTopicIsNotOvertaken(t *testing.T) {
	n, rep := leaderWith(t, recreated)
	img := n.Committed
	n.Committed = image.Empty()
	n.request(api.ProducePartition{Topic: rep.Topic, Partition: rep.ID.Partition,
		Err: errcode.UnknownTopicOrPartition, Batch: record.Batch{ProducerID: 7, Count: 2}})
	n.Committed = img
	second, first := n.produce(t, rep, 2), n.produce(t, rep, 0)
	if second.Err != rejected || first.Err != stored {
		t.Errorf("the second batch got %v, and then the first one %v", second.Err, first.Err)
	}
}

func TestRejectedProducersAreBounded(t *testing.T) {
	var f firstBatches
	for id := range record.ProducerID(maxRejectedProducers) {
		f.remember(firstBatchKey{producer: id}, 1, 0)
	}
	if f.remember(firstBatchKey{producer: -2}, 1, 0) {
		t.Error("the leader remembers more producers than its limit")
	}
	if !f.remember(firstBatchKey{producer: -2}, 1, rememberMs+1) || len(f.rejected) != 1 {
		t.Errorf("after a minute, the leader remembers %d producers", len(f.rejected))
	}
}
