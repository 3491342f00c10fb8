package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
	"odradek/core/image"
)

// A group can change its protocol online. The first consumer-protocol member upgrades a classic group, and the last one
// to leave downgrades it. This allows a rolling restart of the clients.

// upgrade converts a classic group to a consumer group when a consumer-protocol member joins. The existing members keep
// their assignments and continue to use the classic protocol.
func (s *Shard) upgrade(in *coordinator.In, g *group, q *kmsg.ConsumerGroupHeartbeatRequest,
	out *coordinator.Out) *rejection {
	ms := g.members
	cannotUpgrade := func(why string) *rejection {
		return reject(groupIDNotFound, "Cannot upgrade classic group %s to consumer group because %s.", g.id, why)
	}
	switch {
	case !s.config.Upgrade:
		return cannotUpgrade("online upgrade is disabled")
	case ms.protocolType != consumerType:
		return cannotUpgrade("the group does not use the consumer embedded protocol")
	case len(ms.joinOrder) > s.config.ConsumerMaxSize:
		return cannotUpgrade("the group size exceeds the consumer group maximum size")
	case len(ms.joinOrder) == s.config.ConsumerMaxSize && ms.placeOf(q.MemberID, q.InstanceID) == nil:
		return s.groupFullError()
	}
	pairs, last := []coordinator.Pair{{Key: groupKey(g.id)}}, []coordinator.Pair(nil)
	taken, members := map[partitionID]bool{}, make([]consumerMember, 0, len(ms.joinOrder))
	for _, m := range ms.joinOrder {
		next, ok := toConsumerMember(in.Image, m, ms)
		switch a := kmsg.NewConsumerMemberAssignment(); {
		case ok:
		case a.ReadFrom(m.assignment) == nil && len(a.UserData) > 0:
			return cannotUpgrade("an unsupported custom assignor is in use. Please refer to the documentation or " +
				"switch to a default assignor before re-attempting the upgrade")
		default:
			return cannotUpgrade("the embedded consumer protocol is malformed")
		}
		next.target = claim(next.target, taken)
		next.assigned = ownedFromEpoch(next.target, ms.generation)
		members = append(members, next)
	}
	for i, next := range members {
		// A partition that a cooperative rebalance moves is in no assignment, but its previous owner may still read it.
		if moving := claim(ms.joinOrder[i].reportedPartitions(in, ms.protocol), taken); len(moving) > 0 {
			next.state, next.revoking = memberUnrevoked, ownedFromEpoch(moving, ms.generation)
		}
		pairs = append(pairs, next.pair(g.id))
		last = append(last, targetPair(g.id, next.id, next.target), currentPair(g.id, next.id, &next.currentAssignment))
	}
	pairs = append(pairs, (&consumerGroup{}).epochPair(g.id, ms.generation, 0))
	pairs = append(append(pairs, last...), targetEpochPair(g.id, ms.generation))
	if code := in.Refusal(pairs...); code != errcode.None {
		return reject(code, "The coordinator cannot update the group at the moment.")
	}
	for _, m := range ms.joinOrder {
		g.respondJoin(m, joinError(m.join.version, m.id, rebalanceInProgress), out)
		g.respondSync(m, rebalanceInProgress, out)
	}
	g.members = nil
	out.Write(coordinator.Write{Scope: g.scope, Producer: coordinator.NoProducer, Pairs: pairs})
	g = s.groups[g.id] // the tombstone may have removed the old group object
	for _, m := range g.consumer.members {
		m.deadline = in.Mono + int64(m.classic.sessionMs)*millisecond
		if m.state == memberUnrevoked {
			m.revokeDeadline = in.Mono + int64(m.rebalanceMs)*millisecond
		}
		s.scheduleMemberTimer(in, g, m, out)
	}
	return nil
}

// reportedPartitions returns the partitions that a member owned according to its last JoinGroup request.
func (m *member) reportedPartitions(in *coordinator.In, protocol string) []partitionID {
	subscription := kmsg.NewConsumerMemberMetadata()
	if subscription.ReadFrom(m.subscription(protocol)) != nil {
		return nil
	}
	owned := reportedPartitions(ownedPartitionsHeartbeat(in, &subscription).Topics)
	return slices.DeleteFunc(owned, func(p partitionID) bool {
		t, _ := in.Image.TopicByID(p.topic)
		return int(p.partition) >= len(t.Partitions)
	})
}

// subscription returns a member's metadata for the selected protocol. If no protocol is selected yet or the member does
// not support it, subscription returns that of its first protocol.
func (m *member) subscription(protocol string) []byte {
	if metadata := m.metadata(protocol); metadata != nil || len(m.protocols) == 0 {
		return metadata
	}
	return m.protocols[0].metadata
}

// toConsumerMember converts a classic member to a member of a consumer group.
func toConsumerMember(img *image.Image, m *member, ms *membership) (next consumerMember, ok bool) {
	topics, ok := subscribedTopics(m.subscription(ms.protocol))
	next = consumerMember{id: m.id, clientID: m.clientID, clientHost: m.clientHost, instanceID: m.instanceID, topics: topics,
		rebalanceMs: m.rebalanceMs, classic: &classicMember{m.sessionMs, selectedFirst(m.protocols, ms.protocol)}}
	next.epoch, next.previousEpoch = ms.generation, ms.generation
	if len(m.assignment) == 0 {
		return next, ok
	}
	a := kmsg.NewConsumerMemberAssignment()
	if a.ReadFrom(m.assignment) != nil || len(a.UserData) > 0 {
		return next, false
	}
	for _, t := range a.Topics {
		there, known := img.Topic(t.Topic)
		for _, p := range t.Partitions {
			if known && int(p) < len(there.Partitions) {
				next.target = append(next.target, partitionID{there.ID, p})
			}
		}
	}
	return next, ok
}

// selectedFirst moves the group's protocol to the front of a member's protocols. A consumer group expects the first one
// in SyncGroup requests, and the member may already have learned the group's protocol from JoinGroup.
func selectedFirst(protocols []protocol, selected string) []protocol {
	i := slices.IndexFunc(protocols, func(p protocol) bool { return p.name == selected })
	if i <= 0 {
		return protocols
	}
	return slices.Concat(protocols[i:i+1], protocols[:i], protocols[i+1:])
}

// claim returns the sorted partitions of a list that are not taken yet, and marks them as taken. A classic leader can
// assign a partition to two members, but a consumer group allows only one owner.
func claim(list []partitionID, taken map[partitionID]bool) []partitionID {
	list = slices.DeleteFunc(sortedPartitions(list), func(p partitionID) bool { return taken[p] })
	for _, p := range list {
		taken[p] = true
	}
	return list
}

// canDowngrade reports whether the group can be downgraded after removing the members in gone. At least one member must
// remain, and all that remain must use the classic protocol.
func (s *Shard) canDowngrade(cg *consumerGroup, gone []*consumerMember) bool {
	if !s.config.Downgrade {
		return false
	}
	left := 0
	for _, m := range cg.members {
		if slices.Contains(gone, m) {
			continue
		}
		if left++; m.classic == nil {
			return false
		}
	}
	return left > 0 && left <= s.config.MaxSize
}

// downgrade converts a consumer group to a classic group without the members in gone. If rebalance is set or the group
// is too large, the remaining members rejoin and compute their own assignment.
func (s *Shard) downgrade(in *coordinator.In, g *group, gone []*consumerMember, why progress.Cause, rebalance bool,
	out *coordinator.Out) errcode.Code {
	cg := g.consumer
	ms := &membership{state: Stable, since: in.Wall, generation: cg.epoch, byID: map[string]*member{},
		protocolSupport: map[string]int{}}
	for _, m := range cg.members {
		if slices.Contains(gone, m) {
			continue
		}
		ms.add(&member{id: m.id, clientID: m.clientID, clientHost: m.clientHost, instanceID: m.instanceID,
			rebalanceMs: m.rebalanceMs, sessionMs: m.classic.sessionMs,
			protocols: m.classic.protocols, synced: true,
			// The member may not have received the revocation yet.
			assignment: classicAssignment(in.Image, m, unionPartitions(m.assigned.partitions, m.revoking.partitions))},
			consumerType)
	}
	ms.protocol = ms.selectProtocol()
	pairs := append(cg.tombstones(g.id), new(ms.stored()).pair(g.id))
	if code := in.Refusal(pairs...); code != errcode.None {
		return code
	}
	out.Write(coordinator.Write{Scope: g.scope, Producer: coordinator.NoProducer, Pairs: pairs})
	now := s.groups[g.id] // the tombstones may have removed the old group object
	now.members = ms
	now.deduplicateMemberData()
	for _, m := range ms.joinOrder {
		s.renewSession(in, now, m, out)
	}
	now.recordCause(in, why)
	if rebalance || len(ms.joinOrder) > s.config.MaxSize {
		s.rebalance(in, now, why, out)
	}
	return errcode.None
}

func (c *classicMember) supports(name string) bool {
	for _, p := range c.protocols {
		if p.name == name {
			return true
		}
	}
	return false
}

// classicAssignment encodes a member's partitions for the classic protocol, in the same version as the member's
// subscription.
func classicAssignment(img *image.Image, m *consumerMember, partitions []partitionID) []byte {
	a := kmsg.NewConsumerMemberAssignment()
	if p := m.classic.protocols; len(p) > 0 && len(p[0].metadata) >= 2 {
		a.Version = min(int16(p[0].metadata[1]), 3)
	}
	for _, t := range byTopic(partitions) {
		if there, ok := img.TopicByID(t.id); ok {
			a.Topics = append(a.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: there.Name, Partitions: t.partitions})
		}
	}
	return a.AppendTo(nil)
}
