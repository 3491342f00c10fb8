package model

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/record"
)

// This file models the membership and the administration of share groups (KIP-932). Package sharecheck checks their
// delivery state.

// chosenInterval returns the broker's heartbeat interval if it is within the configured one. Odradek shortens the
// interval while an assignment is imminent.
func chosenInterval(actual, configured int32) int32 {
	if actual > 0 {
		return min(actual, configured)
	}
	return configured
}

func (r *groupRequest) shareHeartbeat(q *kmsg.ShareGroupHeartbeatRequest) {
	c, g, joins := r.c, r.g, q.MemberEpoch == 0
	if r.rejectIf(g.kind() != shareType && (!joins || g.kind() != ""), errcode.GroupIDNotFound) {
		return
	} else if q.MemberEpoch < 0 {
		r.leave(q.MemberID, nil, -1, &kmsg.ShareGroupHeartbeatResponse{MemberID: &q.MemberID, MemberEpoch: -1})
		return
	}
	m, code := g.sender(q.MemberID, nil, joins)
	if r.rejectIf(m == nil && len(g.members()) >= c.Config.Shares.MaxSize, errcode.GroupMaxSizeReached) ||
		r.reject(code) || r.rejectIf(!joins && m.fenced(q.MemberEpoch, true), errcode.FencedMemberEpoch) {
		return
	}
	changing := slices.ContainsFunc(c.open, func(t *groupTurn) bool {
		return slices.ContainsFunc(t.parts, func(other *groupRequest) bool { return other.remote && other.g == g })
	})
	if r.rejectIf(m == nil && changing && len(c.Written) == 0 && !c.Refuses, errcode.CoordinatorLoadInProgress) {
		return // an administrator is changing the offsets
	} else if m == nil && changing {
		r.rejections = append(r.rejections, errcode.CoordinatorLoadInProgress)
	}
	old := cmp.Or(m, &modernMember{}).Subscriber
	next := records.Subscriber{RackID: cmp.Or(q.RackID, old.RackID), ClientID: r.from.ClientID,
		ClientHost: r.from.ClientHost(), Topics: old.Topics}
	if q.SubscribedTopicNames != nil {
		next.Topics = distinct(slices.Clone(q.SubscribedTopicNames))
	}
	if c.Refuses && !bytes.Equal(records.Encode(&next), records.Encode(&old)) && r.cannotWrite() {
		return
	}
	was := r.admit(q.MemberID, m, false)
	if m = r.stored(was.id, &next, func(m *modernMember) records.Value { return &m.Subscriber }); m == nil {
		return
	}
	a := g.as(shareType)
	target := partitionsWhere(m.target, func(p groupPartition) bool {
		t, ok := r.image.TopicByID(record.UUID([]byte(p.of)))
		return ok && a.subscribes(m, t.Name)
	})
	c.require(c.Refuses || m.epoch == a.targetEpoch && slices.Equal(m.assigned, target), r.id,
		"member %s has %+v, but its target of epoch %d is %q", m.id, m.memberAssignment, a.targetEpoch, target)
	resp := &kmsg.ShareGroupHeartbeatResponse{MemberID: &m.id, MemberEpoch: m.epoch,
		Assignment: &kmsg.ShareGroupHeartbeatResponseAssignment{}}
	eachTopicOf(m.assigned, func(id record.UUID, numbers []int32) {
		resp.Assignment.TopicPartitions = append(resp.Assignment.TopicPartitions,
			kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: id, Partitions: numbers})
	})
	if q.SubscribedTopicNames == nil && q.MemberEpoch == was.epoch && slices.Equal(was.assigned, m.assigned) {
		resp.Assignment = nil
	}
	_, interval := c.Intervals(r.image, shareType, r.id)
	r.choose = func(actual kmsg.Response) {
		resp.HeartbeatIntervalMillis = chosenInterval(
			actual.(*kmsg.ShareGroupHeartbeatResponse).HeartbeatIntervalMillis, interval)
	}
	r.accept(resp)
}

// acceptAfterShareState sets the result of a request that needs share coordinators, which may be busy or unavailable.
func (r *groupRequest) acceptAfterShareState(entry any) {
	r.remote, r.rejections = true, []errcode.Code{errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress}
	r.acceptNow(entry)
}

func (r *groupRequest) describeShareOffsets(q *kmsg.DescribeShareGroupOffsetsRequest) {
	topics, entry := q.Groups[r.index].Topics, &kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: r.id}
	if a := r.g.as(shareType); a != nil && topics == nil {
		for _, stored := range a.shares.Initialized {
			if t, ok := r.image.TopicByID(stored.ID); ok && r.permits(describe, onTopic, t.Name) {
				topics = append(topics,
					kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: t.Name, Partitions: stored.Partitions})
			}
		}
	}
	for _, t := range topics {
		result, code := kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: t.Topic}, errcode.None
		if topic, denied := r.partitionError(describe, t.Topic, record.UUID{}, 0); topic != nil {
			result.TopicID = topic.ID
		} else if denied == errcode.TopicAuthorizationFailed {
			code = denied
		}
		for _, number := range t.Partitions {
			result.Partitions = append(result.Partitions,
				kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{Partition: number, ErrorCode: int16(code)})
		}
		entry.Topics = append(entry.Topics, result)
	}
	if r.acceptNow(entry); r.g.kind() != shareType {
		return
	}
	r.remote, r.choose = true, func(actual kmsg.Response) { // other brokers return the result of each partition
		for _, g := range actual.(*kmsg.DescribeShareGroupOffsetsResponse).Groups {
			for _, got := range g.Topics {
				for _, want := range entry.Topics {
					for i := 0; g.GroupID == r.id && got.Topic == want.Topic && i < len(got.Partitions) &&
						i < len(want.Partitions); i++ {
						want.Partitions[i].ErrorCode = cmp.Or(want.Partitions[i].ErrorCode, got.Partitions[i].ErrorCode)
					}
				}
			}
		}
	}
}

func (r *groupRequest) alterShareOffsets(q *kmsg.AlterShareGroupOffsetsRequest) {
	if r.rejectIf(r.g.kind() != shareType && r.g.kind() != "", errcode.GroupIDNotFound) ||
		r.rejectIf(!r.g.empty(), errcode.NonEmptyGroup) {
		return
	}
	resp := &kmsg.AlterShareGroupOffsetsResponse{}
	for _, t := range q.Topics {
		result := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic, code := r.partitionError(kmsg.ACLOperationRead, t.Topic, record.UUID{}, p.Partition)
			if topic != nil {
				result.TopicID = topic.ID
			}
			result.Partitions = append(result.Partitions,
				kmsg.AlterShareGroupOffsetsResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		resp.Topics = append(resp.Topics, result)
	}
	r.acceptAfterShareState(resp)
}

func (r *groupRequest) deleteShareOffsets(q *kmsg.DeleteShareGroupOffsetsRequest) {
	a, resp := r.g.as(shareType), &kmsg.DeleteShareGroupOffsetsResponse{}
	if r.rejectIf(a == nil, errcode.GroupIDNotFound) || r.rejectIf(!r.g.empty(), errcode.NonEmptyGroup) {
		return
	}
	stored := slices.Concat(a.shares.Initializing, a.shares.Initialized, a.shares.Deleting)
	for _, t := range q.Topics {
		topic, code := r.partitionError(kmsg.ACLOperationRead, t.Topic, record.UUID{}, 0)
		result := kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: t.Topic,
			ErrorCode: int16(cmp.Or(code, errcode.UnknownTopicOrPartition))}
		if code == errcode.None &&
			slices.ContainsFunc(stored, func(s records.ShareTopic) bool { return s.ID == topic.ID }) {
			result.TopicID, result.ErrorCode = topic.ID, 0
		}
		resp.Topics = append(resp.Topics, result)
	}
	r.acceptAfterShareState(resp)
}
