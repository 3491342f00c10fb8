package query

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// topicOf returns the topic in which the coordinators of a type keep their state; "": this release has none.
func topicOf(kind int8) string {
	if i, ok := config.CoordinatorOfKeyType(kind); ok {
		return config.Coordinators[i].Topic
	}
	return ""
}

// MissingCoordinators returns the topic in which the coordinators that a request asks for would keep their state, if it is not made; else "".
func MissingCoordinators(v *View, req *kmsg.FindCoordinatorRequest) string {
	topic := topicOf(req.CoordinatorType)
	if _, made := v.Image.Topic(topic); made {
		return ""
	}
	return topic
}

// FindCoordinator names for each group or transactional id the leader of its partition of the internal topic. Share groups get an error with the reason.
func FindCoordinator(v *View, req *kmsg.FindCoordinatorRequest, at api.Reached) *kmsg.FindCoordinatorResponse {
	response := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
	if req.Version < 4 {
		told := v.coordinator(req.CoordinatorType, req.CoordinatorKey, at)
		response.ErrorCode, response.ErrorMessage, response.NodeID, response.Host, response.Port = told.ErrorCode, told.ErrorMessage, told.NodeID, told.Host, told.Port
		return response
	}
	for _, key := range req.CoordinatorKeys {
		response.Coordinators = append(response.Coordinators, v.coordinator(req.CoordinatorType, key, at))
	}
	return response
}

func (v *View) coordinator(kind int8, key string, at api.Reached) kmsg.FindCoordinatorResponseCoordinator {
	told := kmsg.NewFindCoordinatorResponseCoordinator()
	told.Key, told.NodeID, told.Port = key, -1, -1
	topic := topicOf(kind)
	if topic == "" && kind != config.ShareKeyType {
		message := fmt.Sprintf("unknown coordinator type %d: use 0 for a group or 1 for a transactional ID", kind)
		told.ErrorCode, told.ErrorMessage = int16(errcode.InvalidRequest), &message
		return told
	}
	if topic == "" {
		message := "share groups are not supported"
		told.ErrorCode, told.ErrorMessage = int16(errcode.UnsupportedVersion), &message
		return told
	}
	told.ErrorCode = int16(errcode.CoordinatorNotAvailable)
	t, ok := v.Image.Topic(topic)
	if !ok || len(t.Partitions) == 0 {
		return told
	}
	leader := t.Partitions[coordinator.PartitionFor(key, int32(len(t.Partitions)))].Leader
	if node, ok := v.Node(leader, at); ok {
		told.ErrorCode, told.NodeID, told.Host, told.Port = int16(errcode.None), int32(leader), node.Host, node.Port
	}
	return told
}
