package partition

import (
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
)

// Compaction leaves empty batches, which preserve offsets and producer sequence numbers. If the topic uses fsync before
// acknowledgement, a follower must sync them like any other batch, because its fetcher sends no further fetch, for any
// partition, until all fetched data is durable.
func TestEmptyBatchIsSynced(t *testing.T) {
	p := New(2, "t", stream.NewLog(stream.ID{}, 0, 0, 0, 0, nil, nil), 0, Settings{FlushMessages: 1, MinInsync: 1, Roll: stream.RollLimits{Bytes: 1 << 20}})
	both := []record.NodeID{1, 2}
	if p.Assign(Assignment{Leader: 1, LeaderEpoch: 3, Replicas: both, ISR: both}, 0, &Facts{}) != Follows {
		t.Fatal("the replica is not a follower")
	}
	batch := record.Batch{LeaderEpoch: 3, LastOffsetDelta: 4, Count: 0, Size: 61}
	if _, err := p.Accept(&batch, 0); err != nil {
		t.Fatal(err)
	}
	if !p.SyncNow() && !p.Settled() {
		t.Fatalf("log end %d, durable %d, and no sync was requested: the follower is stuck", p.Ends.Log, p.Ends.Durable)
	}
}
