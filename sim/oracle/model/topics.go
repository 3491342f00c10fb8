package model

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

func isInternal(topic string) bool { return slices.Contains(coordinatorTopics[:], topic) }

// missingTopic returns the error for a name that no topic has.
func missingTopic(name string) int16 {
	const legal = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	if name == "" || name == "." || name == ".." || len(name) > 249 || strings.Trim(name, legal) != "" {
		return int16(errcode.InvalidTopicException)
	}
	return int16(errcode.UnknownTopicOrPartition)
}

// numbers returns the IDs for which keep is nil or returns true. The result is never null.
func numbers(ids []record.NodeID, keep func(record.NodeID) bool) []int32 {
	list := make([]int32, 0, len(ids))
	for _, id := range ids {
		if keep == nil || keep(id) {
			list = append(list, int32(id))
		}
	}
	return list
}

// visibleTopics returns the sorted names of the topics that the client may describe.
func (v *view) visibleTopics() (names []string) {
	for t := range v.image.Topics() {
		if v.may(describe, onTopic, t.Name) {
			names = append(names, t.Name)
		}
	}
	return names
}

func (v *view) metadata() kmsg.Response {
	req, resp := v.request.(*kmsg.MetadataRequest), kmsg.NewPtrMetadataResponse()
	var names []string
	var ids [][16]byte
	for _, t := range req.Topics {
		if t.TopicID == [16]byte{} && t.Topic != nil {
			names = append(names, *t.Topic)
		} else if !slices.Contains(ids, t.TopicID) {
			ids = append(ids, t.TopicID)
		}
	}
	switch {
	case len(ids) > 0 && req.Version < 12:
		for _, t := range req.Topics {
			resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{Topic: t.Topic, TopicID: t.TopicID,
				ErrorCode: int16(errcode.InvalidRequest), AuthorizedOperations: omitted})
		}
		return resp
	case slices.Contains(ids, [16]byte{}):
		return nil // Kafka defines no result for a topic with neither a name nor an ID
	case len(ids) > 0:
		names = nil
	case req.Topics == nil || req.Version == 0 && len(req.Topics) == 0:
		names = v.visibleTopics()
	}
	for _, id := range ids {
		entry := kmsg.MetadataResponseTopic{TopicID: id, AuthorizedOperations: omitted}
		if t, ok := v.image.TopicByID(id); !ok || v.isUnknownToAuthorizer(id) {
			entry.ErrorCode = int16(errcode.UnknownTopicID)
		} else if !v.may(describe, onTopic, t.Name) {
			entry.ErrorCode = int16(errcode.TopicAuthorizationFailed)
		} else {
			entry = v.metadataTopic(req, t.Name)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	for _, name := range distinct(names) {
		resp.Topics = append(resp.Topics, v.metadataTopic(req, name))
	}
	brokers, controller := v.brokers(false)
	for _, b := range brokers {
		resp.Brokers = append(resp.Brokers,
			kmsg.MetadataResponseBroker{NodeID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
	}
	resp.ClusterID, resp.ControllerID = &v.broker.ClusterID, controller
	resp.AuthorizedOperations = v.operations(req.IncludeClusterAuthorizedOperations, onCluster, clusterName)
	return resp
}

func (v *view) metadataTopic(req *kmsg.MetadataRequest, name string) kmsg.MetadataResponseTopic {
	_, existed := v.arrival.image.Topic(name)
	creates := !existed && v.broker.AutoCreate && (req.Version < 4 || req.AllowAutoTopicCreation)
	if !v.may(describe, onTopic, name) || creates && !v.may(kmsg.ACLOperationCreate, onCluster, clusterName) &&
		!v.may(kmsg.ACLOperationCreate, onTopic, name) {
		return kmsg.MetadataResponseTopic{Topic: &name, ErrorCode: int16(errcode.TopicAuthorizationFailed),
			AuthorizedOperations: omitted}
	}
	entry := kmsg.MetadataResponseTopic{Topic: &name, IsInternal: isInternal(name),
		AuthorizedOperations: v.operations(req.IncludeTopicAuthorizedOperations, onTopic, name)}
	t, ok := v.image.Topic(name)
	if !ok {
		entry.ErrorCode = missingTopic(name)
		return entry
	}
	entry.TopicID = t.ID
	for i, p := range t.Partitions {
		d := v.partition(i, p)
		q := kmsg.MetadataResponseTopicPartition{Partition: d.Partition, Leader: d.LeaderID, LeaderEpoch: d.LeaderEpoch,
			Replicas: d.Replicas, ISR: d.ISR, OfflineReplicas: d.OfflineReplicas}
		if req.Version == 0 {
			q.Replicas, q.ISR = numbers(p.Replicas, v.alive), numbers(p.Isr, v.alive)
		}
		switch _, registered := v.image.Broker(p.Leader); {
		case q.Leader < 0 && registered && req.Version >= 6:
			q.ErrorCode = int16(errcode.ListenerNotFound)
		case q.Leader < 0:
			q.ErrorCode = int16(errcode.LeaderNotAvailable)
		case len(q.Replicas) < len(p.Replicas):
			q.ErrorCode = int16(errcode.ReplicaNotAvailable)
		}
		entry.Partitions = append(entry.Partitions, q)
	}
	return entry
}

// partition describes a partition as DescribeTopicPartitions does, which reports no error for a missing leader.
func (v *view) partition(index int, p *image.Partition) kmsg.DescribeTopicPartitionsResponseTopicPartition {
	offline := func(id record.NodeID) bool {
		if !v.alive(id) {
			return true
		}
		b, _ := v.image.Broker(id)
		dir := p.DirectoryOf(id)
		return dir == image.DirLost || dir != image.DirUnassigned && dir != image.DirMigrating &&
			len(b.LogDirs) > 0 && !slices.Contains(b.LogDirs, dir)
	}
	d := kmsg.DescribeTopicPartitionsResponseTopicPartition{Partition: int32(index), LeaderID: -1,
		LeaderEpoch: int32(p.LeaderEpoch), Replicas: numbers(p.Replicas, nil), ISR: numbers(p.Isr, nil),
		EligibleLeaderReplicas: numbers(p.Elr, nil), LastKnownELR: numbers(p.LastKnownElr, nil),
		OfflineReplicas: numbers(p.Replicas, offline)}
	if _, ok := v.endpoint(p.Leader); ok {
		d.LeaderID = int32(p.Leader)
	}
	return d
}

// describeTopicPartitions returns one page of partitions (KIP-966), followed by the topics that the client may not see.
func (v *view) describeTopicPartitions() kmsg.Response {
	req, resp := v.request.(*kmsg.DescribeTopicPartitionsRequest), &kmsg.DescribeTopicPartitionsResponse{}
	type entry = kmsg.DescribeTopicPartitionsResponseTopic
	var names []string
	var rejected, denied []entry
	for _, t := range req.Topics {
		names = append(names, t.Topic)
		rejected = append(rejected,
			entry{Topic: &t.Topic, ErrorCode: int16(errcode.InvalidRequest), AuthorizedOperations: omitted})
	}
	var from kmsg.DescribeTopicPartitionsRequestCursor
	if req.Cursor != nil {
		if from = *req.Cursor; from.Partition < 0 || len(names) > 0 && !slices.Contains(names, from.Topic) {
			resp.Topics = rejected
			return resp
		}
	}
	if len(names) == 0 {
		names = v.visibleTopics()
	}
	room := max(min(int(req.ResponsePartitionLimit), 2000), 1)
	for _, name := range distinct(names) {
		switch {
		case name < from.Topic:
		case !v.may(describe, onTopic, name):
			denied = append(denied,
				entry{Topic: &name, ErrorCode: int16(errcode.TopicAuthorizationFailed), AuthorizedOperations: omitted})
		case resp.NextCursor != nil:
		case room == 0:
			resp.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: name}
		case name == from.Topic:
			room -= v.addPage(resp, name, int(from.Partition), room)
		default:
			room -= v.addPage(resp, name, 0, room)
		}
	}
	resp.Topics = append(resp.Topics, denied...)
	return resp
}

// addPage adds a topic with at most room partitions to a response, and returns the number of these partitions.
func (v *view) addPage(resp *kmsg.DescribeTopicPartitionsResponse, name string, first, room int) int {
	entry := kmsg.DescribeTopicPartitionsResponseTopic{Topic: &name, ErrorCode: missingTopic(name),
		IsInternal: isInternal(name), AuthorizedOperations: v.operations(true, onTopic, name)}
	if t, ok := v.image.Topic(name); ok {
		entry.ErrorCode, entry.TopicID = 0, t.ID
		for i := first; i < min(first+room, len(t.Partitions)); i++ {
			entry.Partitions = append(entry.Partitions, v.partition(i, t.Partitions[i]))
		}
		if end := first + room; end < len(t.Partitions) {
			resp.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: name, Partition: int32(end)}
		}
	}
	resp.Topics = append(resp.Topics, entry)
	return len(entry.Partitions)
}
