package query

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
)

// topicOf returns the internal topic of a coordinator type, or "" for an unknown type.
func topicOf(kind int8) string {
	if i, ok := config.CoordinatorOfKeyType(kind); ok {
		return config.Coordinators[i].Topic
	}
	return ""
}

// MissingCoordinators returns the internal topic that must be created for a request, or "" if none is needed.
func MissingCoordinators(v *View, req *kmsg.FindCoordinatorRequest) string {
	topic := topicOf(req.CoordinatorType)
	if _, exists := v.Image.Topic(topic); exists {
		return ""
	}
	if req.Version >= 4 && len(req.CoordinatorKeys) == 0 { // authorization removes the denied keys
		return ""
	}
	if req.CoordinatorType == config.ShareKeyType && (req.Version < api.FirstShareCoordinatorVersion ||
		v.Image.Feature(image.ShareVersion) == 0 || config.TopicBlocked(v.Image, topic) != "") {
		return ""
	}
	return topic
}

// FindCoordinator returns the coordinator of each key, which is the leader of the key's partition in the internal
// topic.
func FindCoordinator(v *View, req *kmsg.FindCoordinatorRequest, at api.Reached) *kmsg.FindCoordinatorResponse {
	response := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
	if req.Version < 4 {
		result := v.coordinator(req, req.CoordinatorKey, at)
		response.ErrorCode, response.ErrorMessage, response.NodeID, response.Host, response.Port = result.ErrorCode,
			result.ErrorMessage, result.NodeID, result.Host, result.Port
		return response
	}
	for _, key := range req.CoordinatorKeys {
		response.Coordinators = append(response.Coordinators, v.coordinator(req, key, at))
	}
	return response
}

func (v *View) coordinator(req *kmsg.FindCoordinatorRequest, key string,
	at api.Reached) kmsg.FindCoordinatorResponseCoordinator {
	result := kmsg.NewFindCoordinatorResponseCoordinator()
	result.Key, result.NodeID, result.Port = key, -1, -1
	kind := req.CoordinatorType
	topic := topicOf(kind)
	if topic == "" {
		message := fmt.Sprintf("unknown coordinator type %d: use 0 for a group, 1 for a transactional ID or "+
			"2 for a share partition", kind)
		result.ErrorCode, result.ErrorMessage = int16(errcode.InvalidRequest), &message
		return result
	}
	if kind == config.ShareKeyType {
		group, id, partition, ok := coordinator.ParseShareKey(key)
		if !ok || req.Version < api.FirstShareCoordinatorVersion {
			message := "finding a share coordinator needs version 6 and a key of the form GROUP:TOPIC_ID:PARTITION"
			result.ErrorCode, result.ErrorMessage = int16(errcode.InvalidRequest), &message
			return result
		}
		key = coordinator.ShareKey(group, id, partition)
	}
	result.ErrorCode = int16(errcode.CoordinatorNotAvailable)
	t, ok := v.Image.Topic(topic)
	if !ok || len(t.Partitions) == 0 {
		return result
	}
	leader := t.Partitions[coordinator.PartitionFor(key, int32(len(t.Partitions)))].Leader
	if node, ok := v.Node(leader, at); ok {
		result.ErrorCode, result.NodeID, result.Host, result.Port = int16(errcode.None), int32(leader), node.Host,
			node.Port
	}
	return result
}
