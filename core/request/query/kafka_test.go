package query

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/stream"
)

// The controller rejects a CreateTopics request that names a topic twice, so such a topic would never be created.
func TestMetadataIgnoresRepeatedTopics(t *testing.T) {
	v, req := view(t), metadata(3, "t", "new", "t", "new")
	if resp := Metadata(v, req, api.Reached{}); len(resp.Topics) != 2 {
		t.Errorf("got %d topics, want 2", len(resp.Topics))
	}
	if got := Missing(v.Image, req); !slices.Equal(got, []string{"new"}) {
		t.Errorf("topics to create: %v", got)
	}
}

// The authorizer passes an invalid request on unchecked.
func TestInvalidMetadataRequestCreatesNoTopic(t *testing.T) {
	req := metadata(11, "new")
	req.AllowAutoTopicCreation, req.Topics = true, append(req.Topics, kmsg.MetadataRequestTopic{})
	if got := Missing(view(t).Image, req); got != nil {
		t.Errorf("topics to create: %v", got)
	}
}

func TestInternalFlagOfErrors(t *testing.T) {
	v := view(t)
	if got := Metadata(v, metadata(12, config.GroupsTopic), api.Reached{}).Topics[0]; !got.IsInternal {
		t.Errorf("a missing internal topic: %+v", got)
	}
	req := &kmsg.DescribeTopicPartitionsRequest{Cursor: &kmsg.DescribeTopicPartitionsRequestCursor{Partition: -1},
		Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: config.GroupsTopic}}}
	if got := DescribeTopicPartitions(v, req, api.Reached{}).Topics[0]; got.IsInternal {
		t.Errorf("an invalid request: %+v", got)
	}
}

func TestMetadataLogIsAnUnknownTopic(t *testing.T) {
	v, name := view(t), stream.MetadataName
	for i, code := range []int16{
		Metadata(v, metadata(12, name), api.Reached{}).Topics[0].ErrorCode,
		DescribeTopicPartitions(v, &kmsg.DescribeTopicPartitionsRequest{
			Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: name}}}, api.Reached{}).Topics[0].ErrorCode,
		DescribeConfigs(v, &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}}).Resources[0].ErrorCode,
	} {
		if errcode.Code(code) != errcode.UnknownTopicOrPartition {
			t.Errorf("request %d: %v", i, errcode.Code(code))
		}
	}
	if got := Missing(v.Image, metadata(3, name)); got != nil {
		t.Errorf("topics to create: %v", got)
	}
}
