package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// nodeWithAddingReplica returns a node whose only partition is being added by a reassignment.
func nodeWithAddingReplica(t *testing.T) (*node, *replica.Replica) {
	c, rep := newNode(t)
	rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 1, PartitionEpoch: 1, Replicas: []record.NodeID{2, 1},
		ISR: []record.NodeID{2}, Adding: []record.NodeID{1}}, 0, &partition.Facts{})
	c.follower.CopyFromLeader(rep)
	return c, rep
}

// leaderResponse returns a leader's response with the next record, of the given size, and the given high watermark.
func leaderResponse(t *testing.T, rep *replica.Replica, size int64,
	committed record.Offset) kmsg.FetchResponseTopicPartition {
	t.Helper()
	var build record.Builder
	build.Reset(record.PlainSpec(0))
	build.Append(1, nil, make([]byte, size), nil)
	b, err := build.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	b.BaseOffset, b.LeaderEpoch = rep.Ends.Log, 1
	b.Stamp()
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.HighWatermark, p.RecordBatches = rep.ID.Partition, int64(committed), b.Data
	return p
}

// deliverRecord delivers a response with one record, and checks that the follower appends it.
func (c *node) deliverRecord(t *testing.T, rep *replica.Replica, committed record.Offset) {
	t.Helper()
	p, want := leaderResponse(t, rep, 1, committed), rep.Ends.Log+1
	if c.follower.processPartitionData(rep, &p); rep.Ends.Log != want {
		t.Fatalf("the record was not appended: %+v", c.Effects.Notes)
	}
}

// syncs returns the number of syncs that were requested since the last call.
func (c *node) syncs() (n int) {
	for i := range c.Effects.Disk {
		if op := &c.Effects.Disk[i]; op.Sync || op.Kind == contract.DiskSync {
			n++
		}
	}
	c.Effects.Disk = nil
	return n
}

func TestNewReplicaSyncsWhenCaughtUp(t *testing.T) {
	c, rep := nodeWithAddingReplica(t)
	committed := rep.Ends.Log + 3
	for i, want := range []int{0, 0, 1} {
		c.deliverRecord(t, rep, committed)
		if got := c.syncs(); got != want {
			t.Errorf("response %d: %d syncs, want %d", i, got, want)
		}
	}
}

// The log is synced even if no further response arrives, because the fetcher is not the only waiter.
func TestStalledReplicaSyncsAfterTimeout(t *testing.T) {
	c, rep := nodeWithAddingReplica(t)
	for round := range 2 {
		before := c.Timers.Len()
		c.deliverRecord(t, rep, 1000)
		c.deliverRecord(t, rep, 1000)
		if c.syncs() != 0 || c.Timers.Len() != before+1 {
			t.Fatalf("round %d: a sync at once, or %d timers", round, c.Timers.Len()-before)
		}
		for key, ok := c.Timers.Pop(1 << 62); ok; key, ok = c.Timers.Pop(1 << 62) {
			c.replica.FlushDue(key.ID)
		}
		if got := c.syncs(); got != 1 {
			t.Errorf("round %d: %d syncs when the time has passed", round, got)
		}
	}
}
