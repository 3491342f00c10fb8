package request

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
)

// groupSpecs are the requests for group membership and administration.
var groupSpecs = []*Spec{
	&joinGroupSpec, &syncGroupSpec, &heartbeatSpec, &leaveGroupSpec, &describeGroupsSpec, &listGroupsSpec,
	&deleteGroupsSpec, &consumerGroupHeartbeatSpec, &consumerGroupDescribeSpec,
}

var joinGroupSpec = Spec{
	Key: api.JoinGroup,
	Shape: Shape{Text(), Fixed(4), Fixed(4).Since(1), Text(), Text().Since(5).OrNull(5), Text(),
		Array(Text(), Bytes()), Text().Since(8).OrNull(8)},
	Needs:     []Need{{Always, []Right{{read, group}}, Whole, groupDenied}},
	Authorize: onResource(func(q *kmsg.JoinGroupRequest) string { return q.Group }),
	Errors: &ErrorForm{
		parts: func(r kmsg.Response, visit Visit) { visit(&r.(*kmsg.JoinGroupResponse).ErrorCode, nil) },
		clear: func(r kmsg.Response) {
			a := r.(*kmsg.JoinGroupResponse)
			*a = kmsg.JoinGroupResponse{Version: a.Version, Generation: -1, MemberID: a.MemberID}
		},
	},
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.JoinGroupRequest) string { return q.Group }),
		Oversized: predicate(func(q *kmsg.JoinGroupRequest) bool {
			return len(q.Protocols) > maxProtocols ||
				tooLong(q.Group, q.MemberID, orEmpty(q.InstanceID), q.ProtocolType) ||
				slices.ContainsFunc(q.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool { return tooLong(p.Name) })
		}),
		AdjustError: func(q kmsg.Request, r kmsg.Response) {
			r.(*kmsg.JoinGroupResponse).MemberID = q.(*kmsg.JoinGroupRequest).MemberID
		},
	},
}

// maxProtocols limits the protocols that a member offers, because each is compared with those of
// all other members. Clients offer a handful.
const maxProtocols = 100

var syncGroupSpec = Spec{
	Key: api.SyncGroup,
	Shape: Shape{Text(), Fixed(4), Text(), Text().Since(3).OrNull(3), Text().Since(5).OrNull(5),
		Text().Since(5).OrNull(5), Array(Text(), Bytes())},
	Needs:     []Need{{Always, []Right{{read, group}}, Whole, groupDenied}},
	Authorize: authorizeSyncGroup,
	Errors:    singleError(func(r *kmsg.SyncGroupResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.SyncGroupRequest) string { return q.Group }),
		AdjustError: func(_ kmsg.Request, r kmsg.Response) {
			// Classic clients treat COORDINATOR_LOAD_IN_PROGRESS as fatal here, so the member is told to rejoin.
			if resp := r.(*kmsg.SyncGroupResponse); resp.ErrorCode == int16(errcode.CoordinatorLoadInProgress) {
				resp.ErrorCode = int16(errcode.RebalanceInProgress)
			}
		},
	},
}

// authorizeSyncGroup reports a missing protocol in place of a missing permission, as Kafka does.
func authorizeSyncGroup(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.SyncGroupRequest)
	denied := j.requireAll(s, s.Needs, req, req.Group)
	if denied != nil && req.Version >= 5 && (req.ProtocolType == nil || req.Protocol == nil) {
		denied.(*kmsg.SyncGroupResponse).ErrorCode = int16(errcode.InconsistentGroupProtocol)
	}
	return denied, nil
}

var heartbeatSpec = Spec{
	Key:        api.Heartbeat,
	Shape:      Shape{Text(), Fixed(4), Text(), Text().Since(3).OrNull(3)},
	Needs:      []Need{{Always, []Right{{read, group}}, Whole, groupDenied}},
	Authorize:  onResource(func(q *kmsg.HeartbeatRequest) string { return q.Group }),
	LightBytes: memberLightBytes,
	Errors:     singleError(func(r *kmsg.HeartbeatResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.HeartbeatRequest) string { return q.Group }),
		AdjustError: func(_ kmsg.Request, r kmsg.Response) {
			// While the coordinator loads, the member is probably still in the group and need not
			// rejoin.
			if resp := r.(*kmsg.HeartbeatResponse); resp.ErrorCode == int16(errcode.CoordinatorLoadInProgress) {
				resp.ErrorCode = int16(errcode.None)
			}
		},
	},
}

var leaveGroupSpec = Spec{
	Key:       api.LeaveGroup,
	Shape:     Shape{Text(), Text().Until(2), Array(Text(), Text().OrNull(3), Text().Since(5).OrNull(5)).Since(3)},
	Needs:     []Need{{Always, []Right{{read, group}}, Whole, groupDenied}},
	Authorize: onResource(func(q *kmsg.LeaveGroupRequest) string { return q.Group }),
	Errors:    singleError(func(r *kmsg.LeaveGroupResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byName(func(q *kmsg.LeaveGroupRequest) string { return q.Group }),
	},
}

var describeGroupsSpec = Spec{
	Key:       api.DescribeGroups,
	Shape:     Shape{List(Text()), Fixed(1).Since(3)},
	Needs:     []Need{{Always, []Right{{describe, group}}, Each, groupDenied}},
	Authorize: authorizeDescribeGroups,
	Errors: errorPerItem(
		func(q *kmsg.DescribeGroupsRequest, r *kmsg.DescribeGroupsResponse) {
			for _, id := range q.Groups {
				r.Groups = append(r.Groups,
					kmsg.DescribeGroupsResponseGroup{Group: id, AuthorizedOperations: notRequested})
			}
		},
		func(r *kmsg.DescribeGroupsResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.DescribeGroupsResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = kmsg.DescribeGroupsResponseGroup{Group: g.Group, AuthorizedOperations: notRequested}
			}
		}),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byGroups(func(q *kmsg.DescribeGroupsRequest) *[]string { return &q.Groups }),
		Merge: merger(func(all, part *kmsg.DescribeGroupsResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		ReadOnly: true,
	},
}

func authorizeDescribeGroups(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeGroupsRequest)
	n := s.need(Always, group)
	kept, denied := splitAllowed(req.Groups, func(name *string) bool { return j.permits(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, denied
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeGroupsResponse)
		for i := range resp.Groups {
			if g := &resp.Groups[i]; g.AuthorizedOperations != notRequested {
				g.AuthorizedOperations = j.authorizedOperations(group, g.Group)
			}
		}
		resp.Groups = append(resp.Groups, s.reject(&rest, n.Code).(*kmsg.DescribeGroupsResponse).Groups...)
	}
}

var listGroupsSpec = Spec{
	Key:       api.ListGroups,
	Shape:     Shape{List(Text()).Since(4), List(Text()).Since(5)},
	Needs:     []Need{{Always, []Right{{describe, cluster}, {describe, group}}, Filter, errcode.None}},
	Authorize: authorizeListGroups,
	Errors:    singleError(func(r *kmsg.ListGroupsResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Route: &Route{
		Kind:      config.GroupCoordinator,
		AllShards: true,
		Merge: merger(func(all, part *kmsg.ListGroupsResponse) {
			all.Groups = append(all.Groups, part.Groups...)
			if all.ErrorCode = cmp.Or(all.ErrorCode, part.ErrorCode); all.ErrorCode != 0 {
				all.Groups = nil // a partial list would look complete
			}
		}),
		ReadOnly: true,
	},
}

func authorizeListGroups(j *Judge, s *Spec, _ kmsg.Request) (kmsg.Response, After) {
	n := s.need(Always, group)
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListGroupsResponse)
		resp.Groups, _ = splitAllowed(resp.Groups,
			func(g *kmsg.ListGroupsResponseGroup) bool { return j.permits(n, g.Group) })
	}
}

var deleteGroupsSpec = Spec{
	Key:       api.DeleteGroups,
	Shape:     Shape{List(Text())},
	Needs:     []Need{{Always, []Right{{remove, group}}, Each, groupDenied}},
	Authorize: authorizeDeleteGroups,
	Errors: errorPerItem(
		func(q *kmsg.DeleteGroupsRequest, r *kmsg.DeleteGroupsResponse) {
			named := make(map[string]bool, len(q.Groups))
			for _, id := range q.Groups {
				if !named[id] { // a repeated group has one result
					named[id], r.Groups = true, append(r.Groups, kmsg.DeleteGroupsResponseGroup{Group: id})
				}
			}
		},
		func(r *kmsg.DeleteGroupsResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.DeleteGroupsRequest) {
			for _, name := range q.Groups {
				a.addResource(name)
			}
		}),
	},
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byGroups(func(q *kmsg.DeleteGroupsRequest) *[]string { return &q.Groups }),
		Merge: merger(func(all, part *kmsg.DeleteGroupsResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
	},
}

func authorizeDeleteGroups(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteGroupsRequest)
	n := s.need(Always, group)
	kept, denied := splitAllowed(req.Groups, func(name *string) bool { return j.permits(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, denied
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteGroupsResponse)
		resp.Groups = append(resp.Groups, s.reject(&rest, n.Code).(*kmsg.DeleteGroupsResponse).Groups...)
	}
}

var consumerGroupHeartbeatSpec = Spec{
	Key: api.ConsumerGroupHeartbeat,
	Shape: Shape{Text(), Text(), Fixed(4), Text().OrNull(0), Text().OrNull(0), Fixed(4), List(Text()).OrNull(0),
		Text().Since(1).OrNull(1), Text().OrNull(0), Array(Fixed(16), List(Fixed(4))).OrNull(0)},
	// A regular expression does not name its topics. The member is assigned only the matching topics that it may
	// describe.
	Needs: []Need{
		{Always, []Right{{read, group}}, Whole, groupDenied},
		{Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Whole, topicDenied},
	},
	Authorize:  authorizeConsumerGroupHeartbeat,
	LightBytes: memberLightBytes,
	Errors: singleError(func(r *kmsg.ConsumerGroupHeartbeatResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	Route: &Route{
		Kind:     config.GroupCoordinator,
		Split:    byName(func(q *kmsg.ConsumerGroupHeartbeatRequest) string { return q.Group }),
		Protocol: ConsumerProtocol,
		Oversized: predicate(func(q *kmsg.ConsumerGroupHeartbeatRequest) bool {
			return tooLong(q.Group, q.MemberID, orEmpty(q.InstanceID), orEmpty(q.RackID)) ||
				tooLong(orEmpty(q.SubscribedTopicRegex)) || tooLong(q.SubscribedTopicNames...)
		}),
	},
}

// authorizeConsumerGroupHeartbeat rejects a member that names a topic which it may not describe.
// Topics that match a pattern are filtered out of the member's assignment instead.
func authorizeConsumerGroupHeartbeat(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ConsumerGroupHeartbeatRequest)
	if n := s.need(Always, group); !j.permits(n, req.Group) {
		return s.reject(req, n.Code), nil
	}
	n, unnamed := s.need(Always, topic), s.need(Unnamed, topic)
	for _, name := range req.SubscribedTopicNames {
		if !j.permits(n, name) {
			return s.reject(req, n.Code), nil
		}
	}
	return nil, func(r kmsg.Response) {
		if a := r.(*kmsg.ConsumerGroupHeartbeatResponse).Assignment; a != nil {
			a.Topics, _ = splitAllowed(a.Topics, func(t *kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic) bool {
				// An unknown ID stays: the member would lose its partitions, and the ID reveals no name.
				name, known := j.topicName("", t.TopicID)
				return !known || j.permits(unnamed, name)
			})
		}
	}
}

var consumerGroupDescribeSpec = Spec{
	Key:   api.ConsumerGroupDescribe,
	Shape: Shape{List(Text()), Fixed(1)},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Always, []Right{{describe, topic}}, Each, topicDenied},
	},
	Authorize: authorizeConsumerGroupDescribe,
	Errors: errorPerItem(
		func(q *kmsg.ConsumerGroupDescribeRequest, r *kmsg.ConsumerGroupDescribeResponse) {
			for _, id := range q.Groups {
				g := kmsg.ConsumerGroupDescribeResponseGroup{Group: id, AuthorizedOperations: notRequested}
				r.Groups = append(r.Groups, g)
			}
		},
		func(r *kmsg.ConsumerGroupDescribeResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.ConsumerGroupDescribeResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = kmsg.ConsumerGroupDescribeResponseGroup{Group: g.Group,
					AuthorizedOperations: notRequested}
			}
		}),
	Route: &Route{
		Kind:  config.GroupCoordinator,
		Split: byGroups(func(q *kmsg.ConsumerGroupDescribeRequest) *[]string { return &q.Groups }),
		Merge: merger(func(all, part *kmsg.ConsumerGroupDescribeResponse) {
			all.Groups = append(all.Groups, part.Groups...)
		}),
		Protocol: ConsumerProtocol,
		ReadOnly: true,
	},
}

// authorizeConsumerGroupDescribe hides a group that has topics which the client may not describe,
// as Kafka does.
func authorizeConsumerGroupDescribe(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ConsumerGroupDescribeRequest)
	n, ofTopic := s.need(Always, group), s.need(Always, topic)
	kept, denied := splitAllowed(req.Groups, func(name *string) bool { return j.permits(n, *name) })
	rest := *req
	req.Groups, rest.Groups = kept, denied
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ConsumerGroupDescribeResponse)
		for i := range resp.Groups {
			g := &resp.Groups[i]
			if slices.ContainsFunc(g.Members, func(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
				return !j.permitsAssignment(ofTopic, m.Assignment.TopicPartitions) ||
					!j.permitsAssignment(ofTopic, m.TargetAssignment.TopicPartitions)
			}) {
				message := "The group has described topic(s) that the client is not authorized to describe."
				*g = kmsg.ConsumerGroupDescribeResponseGroup{Group: g.Group, ErrorCode: int16(ofTopic.Code),
					ErrorMessage: &message, AuthorizedOperations: notRequested}
			}
			if g.AuthorizedOperations != notRequested {
				g.AuthorizedOperations = j.authorizedOperations(group, g.Group)
			}
		}
		resp.Groups = append(resp.Groups, s.reject(&rest, n.Code).(*kmsg.ConsumerGroupDescribeResponse).Groups...)
	}
}

func (j *Judge) permitsAssignment(n *Need, topics []kmsg.AssignmentTopicPartition) bool {
	return !slices.ContainsFunc(topics, func(t kmsg.AssignmentTopicPartition) bool {
		return !j.permits(n, t.Topic)
	})
}
