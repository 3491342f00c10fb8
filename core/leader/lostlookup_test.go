package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
)

func TestLookupByTimeReportsCorruption(t *testing.T) {
	for name, c := range map[string]struct {
		truncated bool
		want      int
	}{"same log": {false, 1}, "log truncated meanwhile": {true, 0}} {
		n, rep := newNode(t)
		n.leader.OnListOffsets(&contract.Request{Key: api.ListOffsets, Body: &kmsg.ListOffsetsRequest{Version: 7,
			ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: rep.Topic,
				Partitions: []kmsg.ListOffsetsRequestTopicPartition{
					{Partition: rep.ID.Partition, CurrentLeaderEpoch: -1, Timestamp: 1}}}}}})
		if c.truncated {
			rep.NewGeneration()
		}
		n.leader.OnLocated(n.Effects.Jobs[0].ID, &contract.Located{Partitions: []contract.LocatedPartition{
			{Err: errcode.CorruptMessage, Offset: -1, Lost: &contract.OffsetRange{From: 1, To: 2}}}})
		if got := n.leader.TakeUnreadable(); len(got) != c.want {
			t.Errorf("%s: %d corrupt ranges are reported, want %d", name, len(got), c.want)
		}
	}
}
