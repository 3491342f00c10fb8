package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
	"odradek/core/record"
)

// This file models the requests that list and describe groups.

func (g *storedGroup) stateName() string {
	a := g.as(consumerType, shareType, streamsType)
	switch {
	case a == nil:
		return g.live.state.String()
	case len(a.members) == 0:
		return "Empty"
	case a.kind == shareType:
		return "Stable"
	case a.kind == streamsType && a.validatedEpoch != a.topology.Epoch:
		return "NotReady"
	case a.epoch > a.targetEpoch:
		return "Assigning"
	case slices.ContainsFunc(a.members, func(m *modernMember) bool {
		return m.state != memberStable || m.epoch != a.targetEpoch
	}):
		return "Reconciling"
	}
	return "Stable"
}

// listGroups adds one part for each partition that the broker leads.
func (t *groupTurn) listGroups(q *kmsg.ListGroupsRequest) {
	s := &t.broker.Groups
	selects := func(filter []string, value string) bool {
		return len(filter) == 0 ||
			slices.ContainsFunc(filter, func(f string) bool { return strings.EqualFold(strings.TrimSpace(f), value) })
	}
	topic, exists := t.image.Topic(coordinatorTopics[0])
	for i := 0; exists && !s.step.Withdrawn && t.from != nil && i < len(topic.Partitions); i++ {
		r := &groupRequest{groupTurn: t, c: s.coordinator(int32(i))}
		if r.c == nil && !s.Loading(t.image, int32(i)) {
			continue
		} else if t.parts = append(t.parts, r); r.c == nil {
			r.rejections = []errcode.Code{errcode.CoordinatorLoadInProgress}
			continue
		}
		var listed []kmsg.ListGroupsResponseGroup
		for _, g := range r.c.groups {
			e := kmsg.ListGroupsResponseGroup{Group: g.id, ProtocolType: g.kind(), GroupState: g.stateName(),
				GroupType: g.kind()}
			if e.GroupType == classicType {
				e.ProtocolType = g.live.protocolType
			}
			if e.GroupType != "" && selects(q.TypesFilter, e.GroupType) && selects(q.StatesFilter, e.GroupState) &&
				(t.permits(describe, onCluster, clusterName) || t.permits(describe, onGroups, g.id)) {
				listed = append(listed, e)
			}
		}
		r.acceptNow(listed)
		r.needs = r.c.end
	}
}

// mergeLists returns the groups of all parts, or the error of one.
func (t *groupTurn) mergeLists(resp *kmsg.ListGroupsResponse, actual kmsg.Response) kmsg.Response {
	for _, r := range t.parts {
		if code, _ := r.outcome(actual); code == errcode.None {
			resp.Groups = append(resp.Groups, r.entry.([]kmsg.ListGroupsResponseGroup)...)
		} else if resp.ErrorCode != actual.(*kmsg.ListGroupsResponse).ErrorCode || resp.ErrorCode == 0 {
			resp.ErrorCode = int16(code)
		}
	}
	if resp.ErrorCode != 0 {
		resp.Groups = nil
	}
	return resp
}

// groupOperations returns the client's authorized operations on the group (KIP-430).
func (r *groupRequest) groupOperations(requested bool) (bits int32) {
	if !requested {
		return omitted
	}
	for _, op := range []kmsg.ACLOperation{kmsg.ACLOperationRead, kmsg.ACLOperationDelete, describe, describeConfigs,
		kmsg.ACLOperationAlterConfigs} {
		if r.permits(op, onGroups, r.id) {
			bits |= 1 << op
		}
	}
	return bits
}

func (r *groupRequest) describeClassic(q *kmsg.DescribeGroupsRequest) {
	l := &r.g.live
	e := &kmsg.DescribeGroupsResponseGroup{Group: r.id, State: l.state.String(), ProtocolType: l.protocolType,
		AuthorizedOperations: r.groupOperations(q.IncludeAuthorizedOperations)}
	if r.g.kind() != classicType {
		if e.State = "Dead"; q.Version >= 6 {
			e.ErrorCode, e.ErrorMessage = failure(errcode.GroupIDNotFound, "it is not a classic group")
			e.AuthorizedOperations = omitted
		}
	}
	for _, m := range l.members {
		d := kmsg.DescribeGroupsResponseGroupMember{MemberID: m.id, InstanceID: m.instance, ClientID: m.clientID,
			ClientHost: m.host}
		if l.state == classicStable {
			e.Protocol, d.ProtocolMetadata, d.MemberAssignment = l.protocol, m.metadata(l.protocol), m.assignment
		}
		e.Members = append(e.Members, d)
	}
	r.accept(e)
}

// describedPartitions returns the partitions of existing topics. It hides the group if the client may not describe one.
func (r *groupRequest) describedPartitions(list []groupPartition) (a kmsg.Assignment) {
	eachTopicOf(sortedPartitions(slices.Clone(list)), func(id record.UUID, numbers []int32) {
		if t, ok := r.image.TopicByID(id); ok {
			r.rejectIf(!r.permits(describe, onTopic, t.Name), errcode.TopicAuthorizationFailed)
			a.TopicPartitions = append(a.TopicPartitions,
				kmsg.AssignmentTopicPartition{TopicID: id, Topic: t.Name, Partitions: numbers})
		}
	})
	return a
}

func (r *groupRequest) describeConsumers(q *kmsg.ConsumerGroupDescribeRequest) {
	a := r.g.as(consumerType)
	if r.rejectIf(a == nil, errcode.GroupIDNotFound) {
		return
	}
	e := &kmsg.ConsumerGroupDescribeResponseGroup{Group: r.id, State: r.g.stateName(), Epoch: a.epoch,
		AssignmentEpoch: a.targetEpoch, AssignorName: a.assignor(r.c.Config.Groups.Assignors),
		AuthorizedOperations: r.groupOperations(q.IncludeAuthorizedOperations)}
	for _, m := range a.members {
		d := kmsg.ConsumerGroupDescribeResponseGroupMember{MemberID: m.id, InstanceID: m.InstanceID, RackID: m.RackID,
			MemberEpoch: m.epoch, ClientID: m.ClientID, ClientHost: m.ClientHost,
			SubscribedTopics: m.Topics, SubscribedTopicRegex: new(m.Regex),
			Assignment:       r.describedPartitions(slices.Concat(m.assigned, m.revoking)),
			TargetAssignment: r.describedPartitions(m.target)}
		if m.Classic == nil {
			d.MemberType = 1
		}
		e.Members = append(e.Members, d)
	}
	r.accept(e)
}

func (r *groupRequest) describeShares(q *kmsg.ShareGroupDescribeRequest) {
	a := r.g.as(shareType)
	if r.rejectIf(a == nil, errcode.GroupIDNotFound) {
		return
	}
	e := &kmsg.ShareGroupDescribeResponseGroup{GroupID: r.id, GroupState: r.g.stateName(), GroupEpoch: a.epoch,
		AssignmentEpoch: a.targetEpoch, Assignor: "simple",
		AuthorizedOperations: r.groupOperations(q.IncludeAuthorizedOperations)}
	for _, m := range a.members {
		d := kmsg.ShareGroupDescribeResponseGroupMember{MemberID: m.id, RackID: m.RackID, MemberEpoch: m.epoch,
			ClientID: m.ClientID, ClientHost: m.ClientHost, SubscribedTopicNames: m.Topics}
		for _, t := range r.describedPartitions(m.assigned).TopicPartitions {
			d.Assignment.TopicPartitions = append(d.Assignment.TopicPartitions,
				kmsg.ShareGroupDescribeResponseGroupMemberAssignmentTopicPartition(t))
		}
		e.Members = append(e.Members, d)
	}
	r.accept(e)
}

func (r *groupRequest) describeStreams(q *kmsg.StreamsGroupDescribeRequest) {
	a := r.g.as(streamsType)
	if r.rejectIf(a == nil, errcode.GroupIDNotFound) ||
		r.rejectIf(!r.permits(describe, onTopic, a.topology.Topics()...), errcode.TopicAuthorizationFailed) {
		return
	}
	e := &kmsg.StreamsGroupDescribeResponseGroup{Group: r.id, State: r.g.stateName(), Epoch: a.epoch,
		AssignmentEpoch: a.targetEpoch, AssignorName: new("sticky"),
		Topology:             &kmsg.StreamsGroupDescribeResponseGroupTopology{Epoch: a.topology.Epoch},
		AuthorizedOperations: r.groupOperations(q.IncludeAuthorizedOperations)}
	if q.IncludeTopologyDescription {
		e.TopologyDescriptionStatus = 1 // not stored
	}
	counts := layoutOf(r.image, &a.topology).counts
	internal := func(topics []streamsgroup.InternalTopic) (list []kmsg.TopicInfo) {
		for _, t := range topics {
			info := kmsg.TopicInfo{Topic: t.Name, ReplicationFactor: t.Replicas,
				NumPartitions: cmp.Or(counts[t.Name], t.Partitions)}
			for _, c := range t.Configs {
				info.Configs = append(info.Configs, kmsg.TopicInfoConfig{Key: c.Key, Value: c.Value})
			}
			list = append(list, info)
		}
		return list
	}
	for _, s := range a.topology.Subtopologies {
		e.Topology.Subtopologies = append(e.Topology.Subtopologies,
			kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology{SubtopologyID: s.ID,
				SourceTopics:          distinct(slices.Clone(s.Sources)),
				RepartitionSinkTopics: distinct(slices.Clone(s.RepartitionSinks)),
				StateChangelogTopics:  internal(s.Changelogs), RepartitionSourceTopics: internal(s.RepartitionSources)})
	}
	tasks := func(a, revoking streamsgroup.Assignment) kmsg.StreamsAssignment {
		return kmsg.StreamsAssignment{ActiveTasks: streamsgroup.Union(a.Active, revoking.Active).IDs(),
			StandbyTasks: streamsgroup.Union(a.Standby, revoking.Standby).IDs(),
			WarmupTasks:  streamsgroup.Union(a.Warmup, revoking.Warmup).IDs()}
	}
	for _, m := range a.members {
		s := &m.streams
		d := kmsg.StreamsGroupDescribeResponseGroupMember{MemberID: m.id, MemberEpoch: m.epoch, RackID: s.RackID,
			InstanceID: s.InstanceID, ClientID: s.ClientID, ClientHost: s.ClientHost, ProcessID: s.ProcessID,
			TopologyEpoch: s.TopologyEpoch, Assignment: tasks(m.tasks.Assigned, m.tasks.Revoking),
			TargetAssignment: tasks(m.targetTasks, streamsgroup.Assignment{}),
			TaskOffsets:      m.taskOffsets, TaskEndOffsets: m.taskEndOffsets}
		if s.Endpoint != nil {
			d.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{Host: s.Endpoint.Host,
				Port: s.Endpoint.Port}
		}
		for _, tag := range s.Tags {
			d.ClientTags = append(d.ClientTags,
				kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: tag.Key, Value: tag.Value})
		}
		e.Members = append(e.Members, d)
	}
	r.accept(e)
}
