package controller

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
)

// underPolicy returns a cluster with a topic policy, and with the topic "old", which predates the policy and breaks it.
func underPolicy(t *testing.T) (*State, *image.Image) {
	s, img := state(t), brokers(t, 1, 2, 3)
	records, _ := s.CreateTopics(img, create(topic("old", set("retention.ms", "-1"), set("segment.ms", "5"))))
	for key, value := range map[string]string{config.PolicyNameKey: "app-.*", config.PolicyExemptKey: "tmp-.*",
		config.PolicyRulesKey: "partitions<=4,replication.factor>=3,retention.ms<=604800000,segment.ms<=9"} {
		records = append(records, &image.ConfigRecord{ResourceType: image.ResourceBroker, Name: key, Value: &value})
	}
	img = replay(t, img, records)
	s.Config = s.Config.At(img)
	return s, img
}

func TestPolicyRestrictsNewTopics(t *testing.T) {
	three, short := func(t *kmsg.CreateTopicsRequestTopic) { t.ReplicationFactor = 3 }, set("segment.ms", "9")
	manual := func(t *kmsg.CreateTopicsRequestTopic) {
		t.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2}}}
	}
	for _, c := range []struct {
		topic kmsg.CreateTopicsRequestTopic
		want  string
	}{
		{topic("app-a", three, short), ""},
		{topic("tmp-a"), ""},
		{topic(config.GroupsTopic), ""},
		{topic("_schemas"), ""},
		{topic("my-app-a", three, short), "the name does not match topic.policy.name.pattern=app-.*"},
		{topic("app-a", short), "replication.factor=1 breaks the rule replication.factor>=3"},
		{topic("app-a", manual, short), "replication.factor=2 breaks"},
		{topic("app-a", three), "segment.ms=604800000 breaks the rule segment.ms<=9"},
		{topic("app-a", three, short, set("segment.ms", "10")), "segment.ms=10 breaks"},
		{topic("app-a", three, short, set("retention.ms", "-1")), "retention.ms=-1 (unlimited) breaks"},
	} {
		s, img := underPolicy(t)
		records, resp := s.CreateTopics(img, create(c.topic))
		got := resp.Topics[0]
		rejected := errcode.Code(got.ErrorCode) == errcode.PolicyViolation && len(records) == 0
		if c.want == "" && got.ErrorCode != 0 ||
			c.want != "" && (!rejected || !strings.Contains(*got.ErrorMessage, c.want)) {
			t.Errorf("%s: got %v, want %q", c.topic.Topic, errcode.Code(got.ErrorCode), c.want)
		}
	}
}

func TestPolicyRejectsOnlyNewViolations(t *testing.T) {
	s, img := underPolicy(t)
	expect := func(what string, want errcode.Code, records []image.Record, got errcode.Code) {
		if got != want || (len(records) > 0) != (want == errcode.None) {
			t.Errorf("%s: got %v with %d records, want %v", what, got, len(records), want)
		}
	}
	for change, want := range map[string]errcode.Code{"flush.ms=7": errcode.None, "retention.ms=1": errcode.None,
		"retention.ms=604800001": errcode.PolicyViolation, "segment.ms=10": errcode.PolicyViolation} {
		key, value, _ := strings.Cut(change, "=")
		records, resp := s.IncrementalAlterConfigs(img, &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "old",
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}}}}})
		expect(change, want, records, request.FirstErrorCode(resp))
	}
	records, resp := s.AlterConfigs(img, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "old"}}})
	expect("return to a forbidden default", errcode.PolicyViolation, records, request.FirstErrorCode(resp))
	for count, want := range map[int32]errcode.Code{4: errcode.None, 5: errcode.PolicyViolation} {
		records, resp := s.CreatePartitions(img, &kmsg.CreatePartitionsRequest{
			Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "old", Count: count}}})
		expect("add partitions", want, records, request.FirstErrorCode(resp))
	}
	old, _ := img.Topic("old")
	own := int32(old.Partitions[0].Leader)
	for i, want := range []errcode.Code{errcode.None, errcode.PolicyViolation, errcode.None} {
		records, resp := s.AlterPartitionReassignments(img, &kmsg.AlterPartitionAssignmentsRequest{
			Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "old",
				Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
					{Replicas: []int32{own%3 + 1, (own+1)%3 + 1, own}[:i+1]}}}}})
		expect("reassign", want, records, errcode.Code(resp.Topics[0].Partitions[0].ErrorCode))
	}
}
