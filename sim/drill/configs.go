package drill

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// assignedRequest creates a topic with one partition for each list of replicas.
func assignedRequest(name string, replicas ...[]int32) *kmsg.CreateTopicsRequest {
	req := createRequest(name, -1, -1)
	for i, list := range replicas {
		req.Topics[0].ReplicaAssignment = append(req.Topics[0].ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: list})
	}
	return req
}

// checkAssignedTopic creates a topic on a chosen broker, changes its configs in every way, and deletes it by ID.
func checkAssignedTopic(d *Drill) {
	base, id := d.newName(), int32(d.anyBroker().Self())
	name := base + ".a"
	counted, gap, twice := assignedRequest(name, []int32{id}), assignedRequest(name, []int32{id}),
		createRequest(name, 1, 1)
	counted.Topics[0].NumPartitions, gap.Topics[0].ReplicaAssignment[0].Partition = 1, 1
	twice.Topics = append(twice.Topics, twice.Topics...)
	d.expectErrors(d.anyBroker, []step{
		{why: "both an assignment and a partition count", want: errcode.InvalidRequest, req: counted},
		{why: "a repeated topic", want: errcode.InvalidRequest, req: twice},
		{why: "no partition 0", want: errcode.InvalidReplicaAssignment, req: gap},
		{why: "a repeated broker", want: errcode.InvalidReplicaAssignment, req: assignedRequest(name, []int32{id, id})},
		{why: "an unknown broker", want: errcode.InvalidReplicaAssignment, req: assignedRequest(name, []int32{99})},
	})
	req := assignedRequest(name, []int32{id})
	req.Version = 7
	created := d.do(step{to: d.anyBroker, req: req, privileged: true}).(*kmsg.CreateTopicsResponse).Topics[0]
	d.leadersChanged()
	t, _ := d.image().Topic(name)
	d.expectEqual("replicas of an assigned partition", t.Partitions[0].Replicas, []int32{id})
	d.expectEqual("ID and size of the topic in CreateTopics",
		[]any{created.TopicID, created.NumPartitions, created.ReplicationFactor}, []any{[16]byte(t.ID), 1, 1})
	d.expectError("a name that collides in metrics", errcode.InvalidTopicException, d.anyBroker,
		createRequest(base+"_a", 1, 1))
	checkConfigOperations(d, name)
	remove := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: timeoutMs,
		Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: t.ID}}}
	d.changeMetadata(remove)
	d.expectError("the ID of a deleted topic", errcode.UnknownTopicID, d.anyBroker, remove)
}

func checkConfigOperations(d *Drill, topic string) {
	const key = "cleanup.policy"
	for _, c := range []struct {
		op          kmsg.IncrementalAlterConfigOp
		value, want string
		dryRun      bool
	}{
		{kmsg.IncrementalAlterConfigOpSet, "compact", "delete", true},
		{kmsg.IncrementalAlterConfigOpAppend, "compact", "delete,compact", false},
		{kmsg.IncrementalAlterConfigOpSubtract, "delete", "compact", false},
		{kmsg.IncrementalAlterConfigOpDelete, "", "delete", false},
		{kmsg.IncrementalAlterConfigOpSet, "compact", "compact", false},
	} {
		req := alterRequest(topic, key, c.value)
		req.Resources[0].Configs[0].Op, req.ValidateOnly = c.op, c.dryRun
		d.changeMetadata(req)
		d.expectEqual(fmt.Sprintf("%s after %v %q", key, c.op, c.value), d.topicConfig(topic, key), c.want)
	}
	d.changeMetadata(&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceName: topic,
		ResourceType: kmsg.ConfigResourceTypeTopic,
		Configs:      []kmsg.AlterConfigsRequestResourceConfig{{Name: "flush.ms", Value: kmsg.StringPtr("77")}}}}})
	d.expectEqual("configs after AlterConfigs has replaced them",
		[]string{d.topicConfig(topic, key), d.topicConfig(topic, "flush.ms")}, []string{"delete", "77"})
}

// brokerConfigRequest sets a config of one broker, or of all if broker is "". An empty value deletes the config.
func brokerConfigRequest(broker, key, value string) kmsg.Request {
	req := alterRequest(broker, key, value)
	if req.Resources[0].ResourceType = kmsg.ConfigResourceTypeBroker; value == "" {
		req.Resources[0].Configs[0].Op = kmsg.IncrementalAlterConfigOpDelete
	}
	return req
}

// checkBrokerConfigs verifies that a topic inherits a cluster-wide default until that is deleted.
func checkBrokerConfigs(d *Drill) {
	n := d.anyBroker()
	steps := []step{
		{why: "a static property", want: errcode.InvalidRequest, req: brokerConfigRequest("", "log.dirs", "/x")},
	}
	if d.image().Feature(image.EligibleLeaders) > 0 {
		const key, why = "min.insync.replicas", "a change of min.insync.replicas that would invalidate ELRs"
		steps = append(steps, step{why: why, want: errcode.InvalidConfig, req: brokerConfigRequest("", key, "")},
			step{why: why, want: errcode.InvalidConfig, req: brokerConfigRequest(fmt.Sprint(n.Self()), key, "9")})
	}
	d.expectErrors(fixed(n), steps)
	const key, value = "message.timestamp.before.max.ms", "86400000000"
	want := d.topicConfigs(fixed(n), d.mainTopic.name)
	for _, c := range []struct{ set, inherited string }{{value, value}, {"", want[key]}} {
		d.do(step{to: d.anyBroker, req: brokerConfigRequest("", "log."+key, c.set), privileged: true})
		d.awaitMetadata()
		want[key] = c.inherited
		d.expectEqual("configs of a topic after a change of the default "+key,
			d.topicConfigs(fixed(n), d.mainTopic.name), want)
	}
}

// checkRewriting verifies that the broker applies a topic's compression.type and message.timestamp.type to each batch.
func checkRewriting(d *Drill) {
	codec, appendTime := 1+d.rng.IntN(3), d.rng.IntN(2)
	t := d.createTopic(1, 1, "compression.type", []string{1: "gzip", "snappy", "lz4"}[codec],
		"message.timestamp.type", []string{"CreateTime", "LogAppendTime"}[appendTime])
	to := d.leader(t.name, 0)
	stamp := call[*kmsg.ProduceResponse](d, to, produceRequest(t.name, 0, record.PlainSpec(0), oldTimestamp, "v")).
		Topics[0].Partitions[0].LogAppendTime
	d.expectEqual("the Produce response has an append time", stamp > int64(oldTimestamp), appendTime == 1)
	var b kmsg.RecordBatch
	fetched := call[*kmsg.FetchResponse](d, to, fetchRequest(t.name, 0, 0))
	err := b.ReadFrom(fetched.Topics[0].Partitions[0].RecordBatches)
	d.expectEqual("attributes and timestamp of a rewritten batch", []any{err, b.Attributes, b.MaxTimestamp},
		[]any{nil, appendTime<<3 | codec, max(stamp, int64(oldTimestamp))})
	d.deleteTopic(t)
}
