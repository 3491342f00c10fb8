package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

func TestLookupByTimeReportsCorruption(t *testing.T) {
	for name, c := range map[string]struct {
		truncated bool
		want      int
	}{"same log": {false, 1}, "log truncated meanwhile": {true, 0}} {
		n, rep := newNode(t)
		n.lookUpTime(rep)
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

func TestLookupByTimeFailsAfterALostRange(t *testing.T) {
	_, rep := newNode(t)
	end := rep.HighWatermark()
	for name, c := range map[string]struct {
		lostEnd, found record.Offset
		want           errcode.Code
	}{
		"result follows the range":  {1, 1, errcode.CorruptMessage},
		"result precedes the range": {end, 0, errcode.None},
		"range ends the log":        {end, record.NoOffset, errcode.CorruptMessage},
		"intact record is earlier":  {1, record.NoOffset, errcode.None},
	} {
		n, rep := newNode(t)
		rep.Lost = []contract.OffsetRange{{From: c.lostEnd - 1, To: c.lostEnd}}
		n.lookUpTime(rep)
		n.leader.OnLocated(n.Effects.Jobs[0].ID,
			&contract.Located{Partitions: []contract.LocatedPartition{{Offset: c.found}}})
		got := n.Effects.Replies[0].Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		if errcode.Code(got.ErrorCode) != c.want {
			t.Errorf("%s: the response is %+v, want %v", name, got, c.want)
		}
	}
}

func (n *node) lookUpTime(rep *replica.Replica) {
	n.leader.OnListOffsets(&contract.Request{Key: api.ListOffsets, Body: &kmsg.ListOffsetsRequest{Version: 7,
		ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: rep.Topic,
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{
				{Partition: rep.ID.Partition, CurrentLeaderEpoch: -1, Timestamp: 1}}}}}})
}
