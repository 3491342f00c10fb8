// Package requests builds the requests for one topic or partition that several simulated clients send. All other
// fields have Kafka's defaults, and the version is 0.
package requests

import "github.com/twmb/franz-go/pkg/kmsg"

// Version sets the version of a request, and returns the request.
func Version[R kmsg.Request](version int16, req R) R {
	req.SetVersion(version)
	return req
}

// CreateTopic lets the controller place the replicas. configs alternates keys and values.
func CreateTopic(name string, partitions int32, replicas int, timeoutMs int32,
	configs ...string) *kmsg.CreateTopicsRequest {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: int16(replicas)}
	for i := 0; i < len(configs); i += 2 {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i], Value: &configs[i+1]})
	}
	return &kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMs, Topics: []kmsg.CreateTopicsRequestTopic{t}}
}

// AlterTopic sets topic properties. configs alternates keys and values.
func AlterTopic(name string, configs ...string) *kmsg.IncrementalAlterConfigsRequest {
	of := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}
	for i := 0; i < len(configs); i += 2 {
		of.Configs = append(of.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: configs[i], Value: &configs[i+1]})
	}
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{of}}
}

// Produce appends one batch.
func Produce(topic string, partition int32, acks int16, timeoutMs int32, batch []byte) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Acks: acks, TimeoutMillis: timeoutMs, Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch}}}}}
}

// Fetch reads as a consumer, without a session and without waiting.
func Fetch(topic string, partition int32, offset int64, maxBytes int32) *kmsg.FetchRequest {
	req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, maxBytes
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return req
}

// ListOffsets looks up a timestamp, which is -1 for the latest offset and -2 for the earliest.
func ListOffsets(topic string, partition int32, timestamp int64) *kmsg.ListOffsetsRequest {
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = partition, timestamp
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	return req
}

// DeleteRecords deletes the records below an offset.
func DeleteRecords(topic string, partition int32, offset int64, timeoutMs int32) *kmsg.DeleteRecordsRequest {
	return &kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMs, Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: offset}}}}}
}

// DeleteTopic deletes a topic by its ID, which needs version 6.
func DeleteTopic(id [16]byte, timeoutMs int32) *kmsg.DeleteTopicsRequest {
	return &kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMs, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}}
}

// CreatePartitions raises the number of a topic's partitions to count.
func CreatePartitions(topic string, count, timeoutMs int32) *kmsg.CreatePartitionsRequest {
	return &kmsg.CreatePartitionsRequest{TimeoutMillis: timeoutMs,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: count}}}
}

// Reassign starts a reassignment, or cancels one if replicas is nil.
func Reassign(topic string, partition int32, replicas []int32, timeoutMs int32) *kmsg.AlterPartitionAssignmentsRequest {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.TimeoutMillis, req.Topics = timeoutMs, []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: partition, Replicas: replicas}}}}
	return req
}
