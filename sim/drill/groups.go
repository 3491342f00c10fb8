package drill

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

const sessionMs = 30_000

// member is a member of a classic group.
type member struct {
	to         route
	group, id  string
	generation int32
}

func (m *member) join(topic, protocol string) *kmsg.JoinGroupRequest {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
	return &kmsg.JoinGroupRequest{Group: m.group, MemberID: m.id, SessionTimeoutMillis: sessionMs,
		RebalanceTimeoutMillis: sessionMs, ProtocolType: "consumer",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: protocol, Metadata: subscription.AppendTo(nil)}}}
}

func (m *member) heartbeat() *kmsg.HeartbeatRequest {
	return &kmsg.HeartbeatRequest{Group: m.group, MemberID: m.id, Generation: m.generation}
}

func (m *member) commit(topic string, offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Group: m.group, MemberID: m.id, Generation: m.generation,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}}}}}
}

// newMember returns a member of a new group, or nil if the group has no coordinator that can store it.
func (d *Drill) newMember() *member {
	m := &member{group: d.newName(), generation: -1}
	if m.to = d.groupCoordinator(m.group); m.to == nil {
		return nil
	}
	return m
}

func (d *Drill) groupCoordinator(group string) route { return d.coordinator(config.GroupsTopic, group) }

// committed returns the offsets of all topics and partitions for which a group has one.
func (d *Drill) committed(m *member) (offsets []int64) {
	for _, t := range call[*kmsg.OffsetFetchResponse](d, m.to, &kmsg.OffsetFetchRequest{Group: m.group}).Topics {
		for _, p := range t.Partitions {
			offsets = append(offsets, p.Offset)
		}
	}
	return offsets
}

func checkClassicGroup(d *Drill) {
	d.awaitStable()
	m, topic := d.newMember(), d.mainTopic.name
	if m == nil {
		return
	}
	found := call[*kmsg.FindCoordinatorResponse](d, d.anyBroker, &kmsg.FindCoordinatorRequest{CoordinatorKey: m.group})
	d.expectEqual("coordinator in FindCoordinator", found.NodeID, m.to().Self())
	batched := call[*kmsg.FindCoordinatorResponse](d, d.anyBroker,
		&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{m.group}}).Coordinators[0]
	d.expectEqual("coordinator in a batched FindCoordinator",
		[]any{batched.Key, fmt.Sprint(batched.Host, ":", batched.Port)},
		[]any{m.group, m.to().Address(false)})
	short := m.join(topic, "range")
	short.SessionTimeoutMillis = d.config().Groups.MinSessionMs - 1
	d.expectError("a session timeout below the minimum", errcode.InvalidSessionTimeout, m.to, short)
	m.id = d.do(step{to: m.to, req: m.join(topic, "range"), want: errcode.MemberIDRequired,
		why: "no member ID"}).(*kmsg.JoinGroupResponse).MemberID
	joined := d.do(step{to: m.to, req: m.join(topic, "range"),
		allowedWait: Time(d.config().Groups.InitialDelayMs) * millisecond}).(*kmsg.JoinGroupResponse)
	d.expectEqual("members in the leader's JoinGroup response", len(joined.Members), 1)
	m.generation = joined.Generation
	assignment := (&kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: []int32{0}}}}).AppendTo(nil)
	synced := call[*kmsg.SyncGroupResponse](d, m.to, &kmsg.SyncGroupRequest{Group: m.group, MemberID: m.id,
		Generation:      m.generation,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.id, MemberAssignment: assignment}}})
	d.expectEqual("assignment in SyncGroup", synced.MemberAssignment, assignment)
	d.do(step{to: m.to, req: m.heartbeat()})
	d.do(step{to: m.to, req: m.commit(topic, 1)})

	checkMemberRejections(d, m)
	described := call[*kmsg.DescribeGroupsResponse](d, m.to, &kmsg.DescribeGroupsRequest{Groups: []string{m.group}})
	d.expectEqual("state in DescribeGroups", described.Groups[0].State, "Stable")
	d.expectEqual("protocol in DescribeGroups", described.Groups[0].Protocol, "range")
	d.expectEqual("members in DescribeGroups", sortedStrings(described.Groups[0].Members,
		func(m kmsg.DescribeGroupsResponseGroupMember) string { return m.MemberID }), []string{m.id})
	d.do(step{to: m.to, req: &kmsg.LeaveGroupRequest{Group: m.group, MemberID: m.id}})
	d.expectError("a member that has left", errcode.UnknownMemberID, m.to, m.heartbeat())
	d.deleteGroup(m)
}

// checkMemberRejections sends invalid requests for a member. The group must be a stable classic group that has
// committed offset 1.
func checkMemberRejections(d *Drill, m *member) {
	topic := d.mainTopic.name
	stranger, outdated, outsider := *m, *m, *m
	stranger.id, outdated.generation, outsider.id, outsider.generation = "stranger", m.generation+1, "", -1
	large := m.commit(topic, 2)
	large.Topics[0].Partitions[0].Metadata = kmsg.StringPtr(strings.Repeat("x", d.config().Groups.MetadataMax+1))
	for _, s := range []step{
		{why: "an unknown member", want: errcode.UnknownMemberID, req: stranger.heartbeat()},
		{why: "an unknown member", want: errcode.UnknownMemberID, req: stranger.commit(topic, 2)},
		{why: "an unknown member", want: errcode.UnknownMemberID, req: stranger.join(topic, "range")},
		{why: "a wrong generation", want: errcode.IllegalGeneration, req: outdated.heartbeat()},
		{why: "a wrong generation", want: errcode.IllegalGeneration, req: outdated.commit(topic, 2)},
		{why: "no member, for an active group", want: errcode.UnknownMemberID, req: outsider.commit(topic, 2)},
		{why: "another protocol", want: errcode.InconsistentGroupProtocol, req: outsider.join(topic, "other")},
		{why: "metadata above offset.metadata.max.bytes", want: errcode.OffsetMetadataTooLarge, req: large},
		{why: "an unknown topic", want: errcode.UnknownTopicOrPartition, req: m.commit(d.newName(), 2)},
	} {
		s.to = m.to
		d.do(s)
	}
	if n := d.nonLeader(m.to); n != nil {
		d.expectError("a group of another coordinator", errcode.NotCoordinator, fixed(n), m.commit(topic, 2))
	}
	checkActiveGroup(d, m)
}

// checkActiveGroup checks the administrative requests for a group that is in use. The group may use either protocol,
// must have a member, and must have committed offset 1.
func checkActiveGroup(d *Drill, m *member) {
	d.expectError("an active group", errcode.NonEmptyGroup, m.to, &kmsg.DeleteGroupsRequest{Groups: []string{m.group}})
	d.expectError("a topic that the group consumes", errcode.GroupSubscribedToTopic, m.to, &kmsg.OffsetDeleteRequest{
		Group: m.group, Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: d.mainTopic.name,
			Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}})
	d.expectEqual("offsets in OffsetFetch", d.committed(m), []int64{1})
	d.expectEqual("the group is in ListGroups", d.listed(m), true)
}

func (d *Drill) listed(m *member) bool {
	return slices.ContainsFunc(call[*kmsg.ListGroupsResponse](d, m.to, &kmsg.ListGroupsRequest{}).Groups,
		func(g kmsg.ListGroupsResponseGroup) bool { return g.Group == m.group })
}

func (d *Drill) deleteGroup(m *member) {
	req := &kmsg.DeleteGroupsRequest{Groups: []string{m.group}}
	if d.w.Groups != nil {
		d.w.Groups.Deleting(m.group)
	}
	d.do(step{to: m.to, req: req})
	d.expectError("a deleted group", errcode.GroupIDNotFound, m.to, req)
	d.expectEqual("offsets of a deleted group", d.committed(m), []int64{})
	d.expectEqual("the deleted group is in ListGroups", d.listed(m), false)
}

func (d *Drill) hasConsumerProtocol() bool { return d.image().Feature(image.GroupVersion) > 0 }

func (m *member) consumerHeartbeat(topic, id string, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: m.group, MemberID: id, MemberEpoch: epoch,
		RebalanceTimeoutMillis: sessionMs, SubscribedTopicNames: []string{topic},
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
}

// checkConsumerGroup uses the consumer protocol of KIP-848.
func checkConsumerGroup(d *Drill) {
	d.awaitStable()
	m := d.newMember()
	if m == nil || !d.hasConsumerProtocol() {
		return
	}
	m.id = "member"
	heartbeat := func(id string, epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
		return m.consumerHeartbeat(d.mainTopic.name, id, epoch)
	}
	unsupported := heartbeat(m.id, 0)
	unsupported.ServerAssignor = kmsg.StringPtr("none")
	d.expectError("an unknown assignor", errcode.UnsupportedAssignor, m.to, unsupported)
	checkHeartbeatForms(d, m)
	joined := call[*kmsg.ConsumerGroupHeartbeatResponse](d, m.to, heartbeat(m.id, 0))
	assigned := 0
	for i := 0; joined.Assignment != nil && i < len(joined.Assignment.Topics); i++ {
		assigned += len(joined.Assignment.Topics[i].Partitions)
	}
	d.expectEqual("partitions of a group's only member", assigned, len(d.mainTopic.values))

	commit := func(epoch int32, offset int64) kmsg.Request {
		m.generation = epoch
		req := m.commit(d.mainTopic.name, offset)
		req.Version = 9
		return req
	}
	d.do(step{to: m.to, req: commit(joined.MemberEpoch, 1)})
	d.expectError("a future member epoch", errcode.StaleMemberEpoch, m.to, commit(joined.MemberEpoch+1, 2))
	d.expectError("a future member epoch", errcode.FencedMemberEpoch, m.to, heartbeat(m.id, joined.MemberEpoch+1))
	d.expectError("an unknown member", errcode.UnknownMemberID, m.to, heartbeat("stranger", joined.MemberEpoch))
	checkActiveGroup(d, m)
	described := call[*kmsg.ConsumerGroupDescribeResponse](d, m.to,
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{m.group}})
	d.expectEqual("members in ConsumerGroupDescribe", len(described.Groups[0].Members), 1)
	d.do(step{to: m.to, req: heartbeat(m.id, -1)})
	m.id = ""
	d.do(step{to: m.to, req: commit(-1, 3)}) // an empty group accepts offsets from an administrator
	d.expectEqual("offsets of an empty group", d.committed(m), []int64{3})
	d.deleteGroup(m)
}

// checkHeartbeatForms sends first heartbeats that each have one invalid field.
func checkHeartbeatForms(d *Drill, m *member) {
	type request = kmsg.ConsumerGroupHeartbeatRequest
	for _, c := range []struct {
		why        string
		invalidate func(*request)
	}{
		{"no member ID", func(r *request) { r.MemberID = "" }},
		{"an empty instance ID", func(r *request) { r.InstanceID = new(string) }},
		{"an empty rack", func(r *request) { r.RackID = new(string) }},
		{"the epoch -2 but no instance ID", func(r *request) { r.MemberEpoch = -2 }},
		{"an epoch below -2", func(r *request) { r.MemberEpoch = -3 }},
		{"no rebalance timeout", func(r *request) { r.RebalanceTimeoutMillis = -1 }},
		{"no list of owned partitions", func(r *request) { r.Topics = nil }},
		{"no subscription", func(r *request) { r.SubscribedTopicNames = nil }},
	} {
		req := m.consumerHeartbeat(d.mainTopic.name, m.id, 0)
		c.invalidate(req)
		d.expectError(c.why, errcode.InvalidRequest, m.to, req)
	}
}

// commitDuringFailure verifies that an offset commit completes although a node fails while it is in flight.
func (d *Drill) commitDuringFailure() {
	d.failSoon()
	m := d.newMember()
	if m == nil {
		return
	}
	d.do(step{to: m.to, req: m.commit(d.mainTopic.name, 1)})
	if d.awaitStable(); d.w.Opt.Groups.WallSpeed == 0 { // a fast wall clock expires the offset during the failover
		d.expectEqual("offsets after a failover", d.committed(m), []int64{1})
	}
}
