package core

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

func TestWaitingDeleteRecordsReportsAnOfflineReplica(t *testing.T) {
	c, rep := oneNode(t)
	end := c.metadata.Append([]image.Record{&image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 9}})
	c.onWritten(stream.Metadata, c.metadata.Quorum.Generation, end)
	c.onDurable(stream.Metadata, c.metadata.Quorum.Generation, end)
	c.work()
	a := *rep.Assigned()
	a.LeaderEpoch, a.Replicas = a.LeaderEpoch+1, []record.NodeID{c.Self, 2}
	rep.Assign(a, 0, &partition.Facts{})
	c.Effects.Reset()
	c.leader.OnDeleteRecords(&contract.Request{Conn: 5, Key: api.DeleteRecords, Body: &kmsg.DeleteRecordsRequest{
		TimeoutMillis: 1000, Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "a",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}}})
	fx := c.Effects
	c.work()
	for i := 0; i < len(fx.Stores); i++ {
		c.Step(c.Now, &contract.Event{Kind: contract.EvStored, Slot: fx.Stores[i].Slot, Version: fx.Stores[i].Version},
			fx)
	}
	c.Effects = fx
	if rep.Start != 1 || len(c.Effects.Replies) > 0 {
		t.Fatalf("the log starts at %d and there are %d responses, expected a wait for the follower", rep.Start,
			len(c.Effects.Replies))
	}
	rep.Fail(errcode.KafkaStorageError, &partition.Facts{})
	c.leader.TryCompleteDeletes()
	p := c.Effects.Replies[0].Body.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]
	if code := errcode.Code(p.ErrorCode); code != errcode.KafkaStorageError {
		t.Errorf("the error is %v, expected KAFKA_STORAGE_ERROR", code)
	}
}
