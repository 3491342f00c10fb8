package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
)

// stateName returns Kafka's name for the state of the group.
func (cg *consumerGroup) stateName() string {
	switch {
	case len(cg.members) == 0:
		return "Empty"
	case cg.epoch > cg.targetEpoch:
		return "Assigning"
	}
	for _, m := range cg.members {
		if m.state != memberStable || m.epoch != cg.targetEpoch {
			return "Reconciling"
		}
	}
	return "Stable"
}

func (s *Shard) describeConsumers(in *coordinator.In, token uint64, q *kmsg.ConsumerGroupDescribeRequest, out *coordinator.Out) {
	if s.config.ClassicOnly || in.Image.Feature(image.GroupVersion) == 0 {
		reply(out, token, coordinator.NoWait, request.CoordinatorError(q, errcode.UnsupportedVersion))
		return
	}
	resp := &kmsg.ConsumerGroupDescribeResponse{Version: q.Version}
	for _, id := range q.Groups {
		g := s.groups[id]
		if id == "" {
			resp.Groups = append(resp.Groups, newGroupDescription(id, invalidGroupID))
			continue
		}
		if g == nil || g.consumer == nil {
			d := newGroupDescription(id, groupIDNotFound)
			why := "Group " + id + " not found."
			if g != nil {
				why = "Group " + id + " is not a consumer group."
			}
			d.ErrorMessage = &why
			resp.Groups = append(resp.Groups, d)
			continue
		}
		d := s.describeConsumer(in.Image, id, g.consumer)
		if q.IncludeAuthorizedOperations {
			d.AuthorizedOperations = allOperations
		}
		resp.Groups = append(resp.Groups, d)
	}
	reply(out, token, scopeOfAll(q.Groups), resp)
}

func newGroupDescription(id string, code errcode.Code) kmsg.ConsumerGroupDescribeResponseGroup {
	return kmsg.ConsumerGroupDescribeResponseGroup{Group: id, ErrorCode: int16(code), AuthorizedOperations: -1 << 31}
}

func (s *Shard) describeConsumer(img *image.Image, id string, cg *consumerGroup) kmsg.ConsumerGroupDescribeResponseGroup {
	d := newGroupDescription(id, errcode.None)
	d.State, d.Epoch, d.AssignmentEpoch, d.AssignorName = cg.stateName(), cg.epoch, cg.targetEpoch, s.assignor(cg)
	for _, m := range cg.members {
		o := kmsg.NewConsumerGroupDescribeResponseGroupMember()
		o.MemberID, o.InstanceID, o.RackID, o.MemberEpoch = m.id, m.instanceID, m.rack, m.epoch
		o.ClientID, o.ClientHost = m.clientID, m.clientHost
		o.SubscribedTopics, o.SubscribedTopicRegex = m.topics, kmsg.StringPtr(m.pattern)
		// A member owns the partitions that it is revoking until the revocation is complete.
		owned := sortedPartitions(slices.Concat(m.assigned.partitions, m.revoking.partitions))
		o.Assignment, o.TargetAssignment = toDescribedAssignment(img, owned), toDescribedAssignment(img, m.target)
		if o.MemberType = 1; m.classic != nil {
			o.MemberType = 0
		}
		d.Members = append(d.Members, o)
	}
	return d
}

// toDescribedAssignment converts partitions to the format of the response. It omits deleted topics.
func toDescribedAssignment(img *image.Image, list []partitionID) (a kmsg.Assignment) {
	for _, t := range byTopic(list) {
		if there, ok := img.TopicByID(t.id); ok {
			a.TopicPartitions = append(a.TopicPartitions, kmsg.AssignmentTopicPartition{TopicID: t.id, Topic: there.Name,
				Partitions: t.partitions})
		}
	}
	return a
}

// epochError returns the error for a request with the wrong member epoch. Classic members and older transactional
// clients do not understand STALE_MEMBER_EPOCH.
func (m *consumerMember) epochError(oldRequest bool) errcode.Code {
	if m.classic != nil || oldRequest {
		return illegalGeneration
	}
	return staleMemberEpoch
}
