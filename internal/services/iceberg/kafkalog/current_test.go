package kafkalog

import (
	"context"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
)

// laggingBroker has applied the metadata up to an offset. The last record, at offset 9, adds a second partition.
type laggingBroker struct{ offset int64 }

func (b *laggingBroker) do(_ context.Context, op proto.Operation) (kmsg.Response, error) {
	body := op.Request.ResponseKind()
	switch resp := body.(type) {
	case *kmsg.DescribeQuorumResponse:
		resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{{
			CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{LogEndOffset: 10}}}}}}
	case *kmsg.ApiVersionsResponse:
		resp.FinalizedFeaturesEpoch = b.offset
	case *kmsg.MetadataResponse:
		partitions := []kmsg.MetadataResponseTopicPartition{{Partition: 0}, {Partition: 1}}
		resp.Topics = []kmsg.MetadataResponseTopic{{Partitions: partitions[:1+b.offset/9]}}
	case *kmsg.ListOffsetsResponse:
		partitions := []kmsg.ListOffsetsResponseTopicPartition{{Partition: 0}, {Partition: 1}}
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Partitions: partitions[:1+b.offset/9]}}
	}
	return body, nil
}

func TestDescribeWaitsForCurrentMetadata(t *testing.T) {
	b, step := &laggingBroker{offset: 7}, int64(0)
	log := New(Config{Topic: "orders", Do: b.do, Sleep: func(context.Context, int64) { b.offset += step }})
	if _, err := log.Describe(t.Context()); err == nil || !strings.Contains(err.Error(), "not reached offset 9") {
		t.Errorf("a broker that does not catch up: got %v", err)
	}
	step = 1
	if topic, err := log.Describe(t.Context()); err != nil || len(topic.Partitions) != 2 {
		t.Errorf("got %+v and %v, want two partitions", topic, err)
	}
}
