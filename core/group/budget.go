package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
)

// requestWithinBudget handles a request while the memory of the coordinators is full.
func (s *Shard) requestWithinBudget(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) {
	handle := func() { s.dispatch(in, r, out) }
	if id, grows := s.needsMemory(in.Image, r.Body); !grows {
		handle()
	} else if !s.memory.Spend(in, r, id, out, handle) {
		rejectForMemory(r, out)
	}
}

// needsMemory reports whether a request would create a group, or add an offset to a group without being its member. It
// also returns the ID of that group.
func (s *Shard) needsMemory(img *image.Image, body kmsg.Request) (id string, grows bool) {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return q.Group, q.MemberID == "" && s.groups[q.Group] == nil
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group, q.MemberEpoch == 0 && s.groups[q.Group] == nil
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.GroupID, q.MemberEpoch == 0 && s.groups[q.GroupID] == nil
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.Group, q.MemberEpoch == 0 && s.groups[q.Group] == nil
	case *kmsg.AlterShareGroupOffsetsRequest:
		return q.GroupID, s.groups[q.GroupID] == nil
	case *kmsg.OffsetCommitRequest:
		return q.Group, s.addsOffset(img, q)
	case *kmsg.TxnOffsetCommitRequest:
		return q.Group, s.addsOffset(img, plainCommit(q))
	}
	return "", false
}

// addsOffset reports whether a commit from outside a group has a partition for which the group has no offset yet.
func (s *Shard) addsOffset(img *image.Image, q *kmsg.OffsetCommitRequest) bool {
	if q.Generation >= 0 {
		return false
	}
	g := s.groups[q.Group]
	for i, t := range knownTopics(img, q, &kmsg.OffsetCommitResponse{
		Topics: make([]kmsg.OffsetCommitResponseTopic, len(q.Topics))}) {
		for _, p := range q.Topics[i].Partitions {
			if t != nil && g.offset(t.Name, p.Partition) == nil {
				return true
			}
		}
	}
	return false
}

func rejectForMemory(r *coordinator.Request, out *coordinator.Out) {
	message := "The coordinator's memory for groups and committed offsets is full, and this client has used its part " +
		"of the reserve. Reuse group IDs, delete unused groups, or give the broker more memory."
	resp := request.CoordinatorError(r.Body, errcode.PolicyViolation)
	request.VisitErrors(resp, func(_ *int16, field **string) {
		if field != nil {
			*field = &message
		}
	})
	reply(out, r.Token, coordinator.NoWait, resp)
}
