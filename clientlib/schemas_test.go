package clientlib

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

func TestSchemasTopic(t *testing.T) {
	// Only node 2 has the registry's listener, and it forwards to the controller.
	cluster := testcluster.Config{Nodes: 2, Voters: []int{1},
		Settings: []string{"num.partitions=3", "offsets.topic.replication.factor=2"}}
	nodes := testcluster.InProcess(t, cluster, func(id int, o *runtime.Options) {
		if id == 2 {
			o.Config = append(o.Config, contract.KeyValue{Key: config.RegistryListenerKey, Value: "0.0.0.0:8081"})
		}
	})
	connect := func(conditional bool) *Client {
		c, err := New(Config{Bootstrap: nodes[0].Address(), ConditionalAppends: conditional})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	c := connect(true)
	if url, err := c.Admin().SchemaRegistryURL(t.Context()); url != "http://127.0.0.1:8081" {
		t.Errorf("the registry's URL is %q: %v", url, err)
	}
	create := &kmsg.MetadataRequest{AllowAutoTopicCreation: true,
		Topics: []kmsg.MetadataRequestTopic{{Topic: new("_schemas")}, {Topic: new("other")}}}
	if _, _, err := ask(t.Context(), c.Admin(), create, proto.Broker(2), func(r *kmsg.MetadataResponse) errcode.Code {
		return errcode.Code(max(r.Topics[0].ErrorCode, r.Topics[1].ErrorCode))
	}); err != nil {
		t.Fatal(err)
	}
	img := nodes[1].Image()
	topic, _ := img.Topic("_schemas")
	settings, _ := config.StoredTopic(nodes[1].Config(), config.Entries(img, image.ResourceTopic, topic.Name))
	if len(topic.Partitions) != 1 || len(topic.Partitions[0].Replicas) != 2 || settings.Deletes || !settings.Compacted {
		t.Errorf("auto-created as %+v with %+v", topic, settings)
	}
	t.Run("conditional appends", func(t *testing.T) { testConditionalAppends(t, c, connect(false)) })
	t.Run("protection", func(t *testing.T) { testSchemasProtection(t, c, topic.ID) })
}

func testConditionalAppends(t *testing.T, c, withoutConditionalAppends *Client) {
	appendAt := func(c *Client, offset int64, spec record.Spec) (errcode.Code, error) {
		var b record.Builder
		b.Reset(spec)
		b.Append(0, []byte("key"), nil, nil)
		batch, _ := b.Build(nil)
		o := proto.AppendAt("_schemas", offset, batch.Data, int64(time.Minute))
		resp, err := c.Do(t.Context(), Operation{Request: o.Request, Target: o.Target, MaxVersion: o.MaxVersion,
			Refused: o.Refused})
		return errcode.Code(proto.AppendResult(resp).ErrorCode), err
	}
	if _, err := appendAt(withoutConditionalAppends, 0, record.PlainSpec(0)); !errors.Is(err, proto.ErrUnsupported) {
		t.Errorf("on a connection without the announcement: %v", err)
	}
	if code, err := appendAt(c, 0, record.Spec{ProducerID: 1}); code != errcode.InvalidRequest {
		t.Errorf("with a producer ID: %v, %v", code, err)
	}
	end := int64(0)
	for _, offset := range []int64{1, -1, 0, 0, 2, 1} {
		want := errcode.OffsetOutOfRange
		if offset == end {
			want, end = errcode.None, end+1
		}
		if code, err := appendAt(c, offset, record.PlainSpec(0)); code != want {
			t.Errorf("at offset %d: %v, %v; want %v", offset, code, err, want)
		}
	}
}

func testSchemasProtection(t *testing.T, c *Client, id record.UUID) {
	send := func(req kmsg.Request, version int16) kmsg.Response {
		resp, err := c.Do(t.Context(), Operation{Request: req, Target: proto.Broker(2), MaxVersion: version})
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
	policy := func(op kmsg.IncrementalAlterConfigOp, value string) int16 {
		return send(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "_schemas",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: "cleanup.policy", Op: op, Value: &value}},
		}}}, 0).(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode
	}
	both := send(&kmsg.DeleteTopicsRequest{TopicNames: []string{"_schemas", "other"}, TimeoutMillis: 60_000},
		5).(*kmsg.DeleteTopicsResponse).Topics
	if both[1].ErrorCode != 0 || policy(kmsg.IncrementalAlterConfigOpSet, "compact") != 0 {
		t.Error("a harmless change was rejected")
	}
	for change, code := range map[string]int16{
		"delete by name": both[0].ErrorCode,
		"delete by ID": send(&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}},
			0).(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode,
		"add partitions": send(&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{
			{Topic: "_schemas", Count: 2}}}, 0).(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode,
		"append to the policy": policy(kmsg.IncrementalAlterConfigOpAppend, "delete"),
		"remove the policy":    policy(kmsg.IncrementalAlterConfigOpDelete, ""),
		"replace all configs": send(&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "_schemas"}}},
			0).(*kmsg.AlterConfigsResponse).Resources[0].ErrorCode,
	} {
		if errcode.Code(code) != errcode.PolicyViolation {
			t.Errorf("%s: %v", change, errcode.Code(code))
		}
	}
}
