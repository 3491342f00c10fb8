package leader

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

func TestFollowerServesConsumersWithoutARack(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, 2, 2, n.Self)
	epoch := rep.Assigned().LeaderEpoch
	for _, c := range []struct {
		version int16
		epoch   record.Epoch
		want    errcode.Code
	}{{10, epoch, errcode.NotLeaderOrFollower}, {11, epoch, errcode.None}, {11, record.NoEpoch, errcode.None},
		{11, epoch + 1, errcode.UnknownLeaderEpoch}} {
		*n.Effects = contract.Effects{}
		n.leader.OnFetch(&contract.Request{Key: api.Fetch, Version: c.version, Fetch: &api.FetchRequest{
			ReplicaID: record.NoNode, SessionEpoch: api.FinalSessionEpoch, Partitions: []api.FetchPartition{{
				Topic: rep.Topic, Partition: rep.ID.Partition, Offset: rep.Ends.Log, CurrentEpoch: c.epoch,
				LastFetchedEpoch: record.NoEpoch}}}})
		if got := n.Effects.Replies[0].Fetch.Partitions[0].Err; got != c.want {
			t.Errorf("version %d, epoch %d: got %v, want %v", c.version, c.epoch, got, c.want)
		}
	}
}

func TestFollowerListsOffsetsOnlyForTools(t *testing.T) {
	n, rep := newNode(t)
	n.assign(rep, 2, 2, n.Self)
	for id, want := range map[int32]int64{-1: -1, 2: -1, debuggingReplica: int64(rep.Ends.Log)} {
		*n.Effects = contract.Effects{}
		n.leader.OnListOffsets(&contract.Request{Key: api.ListOffsets, Body: &kmsg.ListOffsetsRequest{Version: 7,
			ReplicaID: id, Topics: []kmsg.ListOffsetsRequestTopic{{Topic: rep.Topic,
				Partitions: []kmsg.ListOffsetsRequestTopicPartition{
					{Partition: rep.ID.Partition, CurrentLeaderEpoch: -1, Timestamp: latestOffset}}}}}})
		got := n.Effects.Replies[0].Body.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		if got.Offset != want || (got.ErrorCode == 0) != (want >= 0) {
			t.Errorf("replica ID %d: got %+v, want offset %d", id, got, want)
		}
	}
}
