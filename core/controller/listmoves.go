package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// ListPartitionReassignments lists the reassignments in progress. The controller serves it because a broker's metadata
// can lag, and tools treat an unlisted reassignment as complete.
func (s *State) ListPartitionReassignments(img *image.Image,
	req *kmsg.ListPartitionReassignmentsRequest) ([]image.Record, *kmsg.ListPartitionReassignmentsResponse) {
	response := req.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	list := func(t *image.Topic, i int32) {
		if i < 0 || int(i) >= len(t.Partitions) || !isListedAsReassigning(t.Partitions[i]) {
			return
		}
		if n := len(response.Topics); n == 0 || response.Topics[n-1].Topic != t.Name {
			response.Topics = append(response.Topics, kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Name})
		}
		p, topic := t.Partitions[i], &response.Topics[len(response.Topics)-1]
		topic.Partitions = append(topic.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{Partition: i,
			Replicas: int32IDs(p.Replicas), AddingReplicas: int32IDs(except(p.Adding, p.Removing)),
			RemovingReplicas: int32IDs(p.Removing)})
	}
	if req.Topics == nil {
		for t := range img.Topics() {
			for i := range t.Partitions {
				list(t, int32(i))
			}
		}
	}
	for _, asked := range req.Topics {
		if t, ok := img.Topic(asked.Topic); ok {
			for _, i := range asked.Partitions {
				list(t, i)
			}
		}
	}
	return nil, response
}

// isListedAsReassigning reports whether ListPartitionReassignments includes a partition. A cancellation that waits only
// for the leader's confirmation counts as complete, because tools expect it to take effect immediately.
func isListedAsReassigning(p *image.Partition) bool {
	withdrawn := len(p.Withdrawn())
	return p.Moving() && !(withdrawn == len(p.Adding) && withdrawn == len(p.Removing) && p.AwaitsRemoval())
}

func int32IDs(ids []record.NodeID) []int32 {
	out := make([]int32, len(ids))
	for i, id := range ids {
		out[i] = int32(id)
	}
	return out
}
