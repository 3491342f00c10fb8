package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerGroupHeartbeat refuses a member that names a topic which it may not describe. Of a pattern it hears of those that it may.
func consumerGroupHeartbeat(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ConsumerGroupHeartbeatRequest)
	if n := need(needs, Always, group); !j.has(n, req.Group) {
		return Refuse(req, n.Code), nil
	}
	n, unnamed := need(needs, Always, topic), need(needs, Unnamed, topic)
	for _, name := range req.SubscribedTopicNames {
		if !j.has(n, name) {
			return Refuse(req, n.Code), nil
		}
	}
	return nil, func(r kmsg.Response) {
		if a := r.(*kmsg.ConsumerGroupHeartbeatResponse).Assignment; a != nil {
			a.Topics, _ = split(a.Topics, func(t *kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic) bool {
				return j.hasTopic(unnamed, "", t.TopicID)
			})
		}
	}
}

// consumerGroupDescribe tells nothing of a group that has topics which the client may not describe, as Kafka does.
func consumerGroupDescribe(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ConsumerGroupDescribeRequest)
	n, ofTopic := need(needs, Always, group), need(needs, Always, topic)
	kept, refused := split(req.Groups, func(name *string) bool { return j.has(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, refused
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ConsumerGroupDescribeResponse)
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if slices.ContainsFunc(g.Members, func(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
				return !j.hasAll(ofTopic, m.Assignment.TopicPartitions) || !j.hasAll(ofTopic, m.TargetAssignment.TopicPartitions)
			}) {
				message := "The group has described topic(s) that the client is not authorized to describe."
				g.ErrorCode, g.ErrorMessage, g.Members = int16(ofTopic.Code), &message, nil
			}
			if g.AuthorizedOperations != notAsked {
				g.AuthorizedOperations = j.operations(group, g.Group)
			}
		}
		resp.Groups = append(resp.Groups, Refuse(&rest, n.Code).(*kmsg.ConsumerGroupDescribeResponse).Groups...)
	}
}

func (j *Judge) hasAll(n *Need, topics []kmsg.AssignmentTopicPartition) bool {
	return !slices.ContainsFunc(topics, func(t kmsg.AssignmentTopicPartition) bool {
		return !j.has(n, t.Topic)
	})
}
