package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// shareGroupSpecs are the requests for the membership and administration of share groups.
var shareGroupSpecs = []*Spec{&shareGroupHeartbeatSpec, &shareGroupDescribeSpec, &describeShareOffsetsSpec,
	&alterShareOffsetsSpec, &deleteShareOffsetsSpec}

// ShareProtocol is the Route.Protocol of the share group requests.
const ShareProtocol = "share"

var shareGroupHeartbeatSpec = Spec{
	Key:   api.ShareGroupHeartbeat,
	Shape: Shape{Text(), Text(), Fixed(4), Text().OrNull(0), List(Text()).OrNull(0)},
	Needs: []Need{
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Always, []Right{{describe, topic}}, Whole, topicDenied},
	},
	Authorize:  authorizeShareGroupHeartbeat,
	LightBytes: memberLightBytes,
	Errors: singleError(func(r *kmsg.ShareGroupHeartbeatResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	Route: &Route{
		Kind:     config.GroupCoordinator,
		Split:    byName(func(q *kmsg.ShareGroupHeartbeatRequest) string { return q.GroupID }),
		Protocol: ShareProtocol,
		Oversized: predicate(func(q *kmsg.ShareGroupHeartbeatRequest) bool {
			return tooLong(q.GroupID, orEmpty(q.RackID)) || tooLong(q.SubscribedTopicNames...)
		}),
	},
}

func authorizeShareGroupHeartbeat(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ShareGroupHeartbeatRequest)
	denied := j.requireAll(s, s.Needs[:1], req, req.GroupID)
	for i := 0; denied == nil && i < len(req.SubscribedTopicNames); i++ {
		denied = j.requireAll(s, s.Needs[1:], req, req.SubscribedTopicNames[i])
	}
	return denied, nil
}

func emptyShareGroup(id string) kmsg.ShareGroupDescribeResponseGroup {
	return kmsg.ShareGroupDescribeResponseGroup{GroupID: id, AuthorizedOperations: notRequested}
}

var shareGroupDescribeSpec = Spec{
	Key:   api.ShareGroupDescribe,
	Shape: Shape{List(Text()), Fixed(1)},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeShareGroupDescribe,
	Errors: errorPerItem(
		func(q *kmsg.ShareGroupDescribeRequest, r *kmsg.ShareGroupDescribeResponse) {
			for _, id := range q.GroupIDs {
				r.Groups = append(r.Groups, emptyShareGroup(id))
			}
		},
		func(r *kmsg.ShareGroupDescribeResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.ShareGroupDescribeResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = emptyShareGroup(g.GroupID)
			}
		}),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byGroups(func(q *kmsg.ShareGroupDescribeRequest) *[]string { return &q.GroupIDs }),
		Merge: merger(func(all, part *kmsg.ShareGroupDescribeResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		Protocol: ShareProtocol,
		ReadOnly: true,
	},
}

// authorizeShareGroupDescribe hides a group whose assignment has a topic that the client may not describe.
func authorizeShareGroupDescribe(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ShareGroupDescribeRequest)
	n, ofTopic := s.need(Always, group), s.need(Always, topic)
	rest := *req
	req.GroupIDs, rest.GroupIDs = splitAllowed(req.GroupIDs, func(name *string) bool { return j.permits(n, *name) })
	hidden := func(m kmsg.ShareGroupDescribeResponseGroupMember) bool {
		for _, t := range m.Assignment.TopicPartitions {
			if !j.permits(ofTopic, t.Topic) {
				return true
			}
		}
		return false
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ShareGroupDescribeResponse)
		for i := range resp.Groups {
			if g := &resp.Groups[i]; slices.ContainsFunc(g.Members, hidden) {
				*g = emptyShareGroup(g.GroupID)
				g.ErrorCode, g.ErrorMessage = denialError(ofTopic)
			} else if g.AuthorizedOperations != notRequested {
				g.AuthorizedOperations = j.authorizedOperations(group, g.GroupID)
			}
		}
		resp.Groups = append(s.reject(&rest, n.Code).(*kmsg.ShareGroupDescribeResponse).Groups, resp.Groups...)
	}
}

func denialError(n *Need) (code int16, message *string) {
	text := denialMessage(n.Code)
	return int16(n.Code), &text
}

type (
	shareOffsetsQuery  = kmsg.DescribeShareGroupOffsetsRequestGroup
	shareOffsetsResult = kmsg.DescribeShareGroupOffsetsResponseGroup
	shareOffsetsTopic  = kmsg.DescribeShareGroupOffsetsResponseGroupTopic
)

var describeShareOffsetsSpec = Spec{
	Key:   api.DescribeShareGroupOffsets,
	Shape: Shape{Array(Text(), Array(Text(), List(Fixed(4))).OrNull(0))},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeDescribeShareOffsets,
	Errors: errorPerItem(
		func(q *kmsg.DescribeShareGroupOffsetsRequest, r *kmsg.DescribeShareGroupOffsetsResponse) {
			for _, g := range q.Groups {
				r.Groups = append(r.Groups, shareOffsetsResult{GroupID: g.GroupID})
			}
		},
		func(r *kmsg.DescribeShareGroupOffsetsResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.DescribeShareGroupOffsetsResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = shareOffsetsResult{GroupID: g.GroupID}
			}
		}),
	Route: &Route{
		Kind: config.GroupCoordinator,
		Split: func(req kmsg.Request, place coordinator.Place) []coordinator.Part {
			return byPartition(req.(*kmsg.DescribeShareGroupOffsetsRequest), place,
				func(q *kmsg.DescribeShareGroupOffsetsRequest) *[]shareOffsetsQuery { return &q.Groups },
				func(g shareOffsetsQuery) string { return g.GroupID })
		},
		Merge: merger(func(all, part *kmsg.DescribeShareGroupOffsetsResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		Protocol: ShareProtocol,
		Oversized: predicate(func(q *kmsg.DescribeShareGroupOffsetsRequest) bool {
			return slices.ContainsFunc(q.Groups, func(g shareOffsetsQuery) bool { return tooLong(g.GroupID) })
		}),
	},
}

func authorizeDescribeShareOffsets(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeShareGroupOffsetsRequest)
	n, named, unnamed := s.need(Always, group), s.need(Always, topic), s.need(Unnamed, topic)
	rest := *req
	req.Groups, rest.Groups = splitAllowed(req.Groups,
		func(g *shareOffsetsQuery) bool { return j.permits(n, g.GroupID) })
	denied := map[string][]shareOffsetsTopic{}
	code, message := denialError(named)
	for i := range req.Groups {
		g := &req.Groups[i]
		kept, refused := splitAllowed(g.Topics, func(t *kmsg.DescribeShareGroupOffsetsRequestGroupTopic) bool {
			return j.permits(named, t.Topic)
		})
		g.Topics = kept
		for _, t := range refused {
			a := shareOffsetsTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				a.Partitions = append(a.Partitions, kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{
					Partition: p, StartOffset: -1, Lag: -1, ErrorCode: code, ErrorMessage: message})
			}
			denied[g.GroupID] = append(denied[g.GroupID], a)
		}
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeShareGroupOffsetsResponse)
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.ErrorCode == 0 {
				g.Topics, _ = splitAllowed(g.Topics,
					func(t *shareOffsetsTopic) bool { return j.permits(unnamed, t.Topic) })
				g.Topics = append(g.Topics, denied[g.GroupID]...)
				delete(denied, g.GroupID)
			}
		}
		resp.Groups = append(resp.Groups, s.reject(&rest, n.Code).(*kmsg.DescribeShareGroupOffsetsResponse).Groups...)
	}
}

var alterShareOffsetsSpec = Spec{
	Key:   api.AlterShareGroupOffsets,
	Shape: Shape{Text(), Array(Text(), Array(Fixed(4), Fixed(8)))},
	Needs: []Need{
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	Authorize: authorizeAlterShareOffsets,
	Errors:    singleError(func(r *kmsg.AlterShareGroupOffsetsResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.AlterShareGroupOffsetsRequest) { a.addResource(q.GroupID) }),
		Outcome: auditOutcome(func(a *Act, r *kmsg.AlterShareGroupOffsetsResponse) {
			a.recordTopLevelCode(r.ErrorCode)
			for _, t := range r.Topics {
				for _, p := range t.Partitions {
					a.recordCode(p.ErrorCode)
				}
			}
		}),
	},
	Route: &Route{
		Kind:      config.GroupCoordinator,
		Split:     byName(func(q *kmsg.AlterShareGroupOffsetsRequest) string { return q.GroupID }),
		Protocol:  ShareProtocol,
		Oversized: predicate(func(q *kmsg.AlterShareGroupOffsetsRequest) bool { return tooLong(q.GroupID) }),
	},
}

func authorizeAlterShareOffsets(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AlterShareGroupOffsetsRequest)
	if denied := j.requireAll(s, s.Needs[:1], req, req.GroupID); denied != nil {
		return denied, nil
	}
	n := s.need(Always, topic)
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.AlterShareGroupOffsetsRequestTopic) bool {
		return j.permits(n, t.Topic)
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.AlterShareGroupOffsetsResponse)
		code, message := denialError(n)
		for i := 0; i < len(denied) && resp.ErrorCode == 0; i++ {
			a := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: denied[i].Topic}
			for _, p := range denied[i].Partitions {
				a.Partitions = append(a.Partitions, kmsg.AlterShareGroupOffsetsResponseTopicPartition{
					Partition: p.Partition, ErrorCode: code, ErrorMessage: message})
			}
			resp.Topics = append(resp.Topics, a)
		}
	}
}

var deleteShareOffsetsSpec = Spec{
	Key:   api.DeleteShareGroupOffsets,
	Shape: Shape{Text(), Array(Text())},
	Needs: []Need{
		{Always, []Right{{remove, group}}, Whole, groupDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	Authorize: authorizeDeleteShareOffsets,
	Errors:    singleError(func(r *kmsg.DeleteShareGroupOffsetsResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.DeleteShareGroupOffsetsRequest) { a.addResource(q.GroupID) }),
		Outcome: auditOutcome(func(a *Act, r *kmsg.DeleteShareGroupOffsetsResponse) {
			a.recordTopLevelCode(r.ErrorCode)
			for _, t := range r.Topics {
				a.recordCode(t.ErrorCode)
			}
		}),
	},
	Route: &Route{
		Kind:     config.GroupCoordinator,
		Split:    byName(func(q *kmsg.DeleteShareGroupOffsetsRequest) string { return q.GroupID }),
		Protocol: ShareProtocol,
	},
}

func authorizeDeleteShareOffsets(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteShareGroupOffsetsRequest)
	if denied := j.requireAll(s, s.Needs[:1], req, req.GroupID); denied != nil {
		return denied, nil
	}
	n := s.need(Always, topic)
	kept, denied := splitAllowed(req.Topics, func(t *kmsg.DeleteShareGroupOffsetsRequestTopic) bool {
		return j.permits(n, t.Topic)
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteShareGroupOffsetsResponse)
		code, message := denialError(n)
		for i := 0; i < len(denied) && resp.ErrorCode == 0; i++ {
			resp.Topics = append(resp.Topics, kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: denied[i].Topic,
				ErrorCode: code, ErrorMessage: message})
		}
	}
}
