package follower

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// A partition that waits for its turn in a request still receives responses for its earlier fetch offset. Only they may
// have the new high watermark.
func TestResponseForAnEarlierOffsetMovesTheHighWatermark(t *testing.T) {
	type response = kmsg.FetchResponseTopicPartition
	for name, x := range map[string]struct {
		change func(*replica.Replica, *response)
		want   record.Offset
	}{
		"grown":     {func(*replica.Replica, *response) {}, 4},
		"error":     {func(_ *replica.Replica, p *response) { p.ErrorCode = int16(errcode.FencedLeaderEpoch) }, 3},
		"diverging": {func(_ *replica.Replica, p *response) { p.DivergingEpoch.EndOffset = 2 }, 3},
		"new role":  {func(rep *replica.Replica, _ *response) { rep.NewGeneration() }, 3},
	} {
		c, rep := newNode(t)
		both := []record.NodeID{1, 2}
		rep.Assign(partition.Assignment{Leader: 2, LeaderEpoch: 9, Replicas: both, ISR: both}, 0, &partition.Facts{})
		c.follower.CopyFromLeader(rep)
		f := c.nameAll(t)
		rep.Roll.Bytes = 1 << 20
		batch := record.Gap(3, 4, rep.Assigned().LeaderEpoch)
		if err := c.follower.copyBatch(rep, &batch); err != nil {
			t.Fatal(err)
		}
		c.replica.Fetchers.Advance(rep.Position())
		p := kmsg.NewFetchResponseTopicPartition()
		p.Partition, p.HighWatermark = rep.ID.Partition, 4
		x.change(rep, &p)
		c.follower.Fetched(f, &kmsg.FetchResponse{SessionID: 7,
			Topics: []kmsg.FetchResponseTopic{{TopicID: rep.ID.Topic, Partitions: []response{p}}}})
		if rep.HighWatermark() != x.want {
			t.Errorf("%s: the high watermark is %d, want %d", name, rep.HighWatermark(), x.want)
		}
	}
}
