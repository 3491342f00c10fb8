package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// This file serves classic-protocol members of a consumer-protocol group. The member epoch serves as their generation,
// each JoinGroup advances their reconciliation by one step, and no member is the leader.

// joinMixed handles the JoinGroup request of a classic member.
func (s *Shard) joinMixed(
	in *coordinator.In, r *coordinator.Request, q *kmsg.JoinGroupRequest, g *group, out *coordinator.Out,
) {
	resp, code := s.tryJoinMixed(in, r, q, g, out)
	if code != errcode.None {
		resp = joinError(q.Version, q.MemberID, code)
		if code == memberIDRequired {
			resp.MemberID = newMemberID(r.ClientID, in.Random)
		}
	}
	reply(out, r.Token, coordinator.ScopeOf(q.Group), resp)
}

func (s *Shard) tryJoinMixed(in *coordinator.In, r *coordinator.Request, q *kmsg.JoinGroupRequest, g *group,
	out *coordinator.Out) (*kmsg.JoinGroupResponse, errcode.Code) {
	cg := g.consumer
	if !s.config.Upgrade && !s.config.Downgrade {
		return nil, inconsistentGroupProtocol
	}
	if !s.hasPlace(cg, q.MemberID, q.InstanceID) {
		return nil, groupMaxSizeReached
	}
	if q.ProtocolType != consumerType || len(q.Protocols) == 0 || !hasValidMetadata(q) || !cg.hasCommonProtocol(q) {
		return nil, inconsistentGroupProtocol
	}
	previous, code := cg.admitClassic(in, r, q)
	if code != errcode.None {
		return nil, code
	}
	subscription := kmsg.NewConsumerMemberMetadata()
	if subscription.ReadFrom(q.Protocols[0].Metadata) != nil {
		return nil, inconsistentGroupProtocol
	}
	next := previous.consumerMember
	next.clientID, next.clientHost = strings.Clone(r.ClientID), r.ClientHost()
	next.instanceID, next.rack = cmp.Or(q.InstanceID, next.instanceID), cmp.Or(subscription.Rack, next.rack)
	next.topics, next.pattern, next.rebalanceMs = slices.Clone(subscription.Topics), "", rebalanceTimeout(q)
	slices.Sort(next.topics)
	next.topics = slices.Compact(next.topics)
	next.classic = &classicMember{sessionMs: q.SessionTimeoutMillis}
	for _, p := range q.Protocols {
		next.classic.protocols = append(next.classic.protocols, protocol{strings.Clone(p.Name), slices.Clone(p.Metadata)})
	}
	if why := s.storeMember(in, q.Group, previous, next, out); why != nil {
		return nil, why.code
	}
	now := cg.member(next.id)
	s.checkTopicChanges(in, g, out)
	if s.canDowngrade(cg, nil) {
		if resp := s.downgradeOnRejoin(in, q, g, now, out); resp != nil {
			return resp, errcode.None
		}
	}
	s.updateTargetAssignment(in, g, out)
	cg.reconcile(in, g, now, ownedPartitionsHeartbeat(in, &subscription), !slices.Equal(next.topics, previous.topics),
		out)
	now.deadline = in.Mono + int64(now.classic.sessionMs)*millisecond
	now.revokeDeadline = in.Mono + int64(now.rebalanceMs)*millisecond // the deadline for its SyncGroup request
	s.scheduleMemberTimer(in, g, now, out)
	kind, name := consumerType, now.classic.protocols[0].name
	return &kmsg.JoinGroupResponse{Version: q.Version, Generation: now.epoch, ProtocolType: &kind, Protocol: &name, MemberID: now.id}, errcode.None
}

// admitClassic finds the member that sent a JoinGroup request, or checks that a new member may join.
func (cg *consumerGroup) admitClassic(in *coordinator.In, r *coordinator.Request,
	q *kmsg.JoinGroupRequest) (*admittedMember, errcode.Code) {
	previous := &admittedMember{consumerMember: consumerMember{id: strings.Clone(q.MemberID), rebalanceMs: -1},
		isNew: true}
	if q.InstanceID == nil {
		switch m := cg.member(q.MemberID); {
		case m != nil:
			return &admittedMember{consumerMember: *m}, errcode.None
		case q.MemberID == "" && q.Version >= 4:
			return nil, memberIDRequired
		case q.MemberID == "":
			previous.id = newMemberID(r.ClientID, in.Random)
		}
		return previous, errcode.None
	}
	existing := cg.byInstance[*q.InstanceID]
	switch {
	case existing == nil && q.MemberID != "": // the member was removed and must be notified
		return nil, unknownMemberID
	case q.MemberID != "" && existing.id != q.MemberID:
		return nil, fencedInstanceID
	case q.MemberID != "":
		return &admittedMember{consumerMember: *existing}, errcode.None
	case existing != nil: // the static member has restarted
		previous = &admittedMember{consumerMember: *existing, replaces: existing}
		previous.epoch, previous.previousEpoch = 0, 0
	}
	previous.id = newMemberID(*q.InstanceID, in.Random)
	return previous, errcode.None
}

// downgradeOnRejoin converts the group to the classic protocol when its last consumer-protocol member, a static one,
// rejoins as a classic member. If all assignments are reconciled, no rebalance is needed. It returns nil if the change
// cannot be written now.
func (s *Shard) downgradeOnRejoin(in *coordinator.In, q *kmsg.JoinGroupRequest, g *group, m *consumerMember,
	out *coordinator.Out) *kmsg.JoinGroupResponse {
	cg := g.consumer
	settled := cg.epoch == cg.targetEpoch && slices.Equal(m.assigned.partitions, m.target) &&
		!slices.ContainsFunc(cg.members, func(o *consumerMember) bool {
			return o != m && (o.state != memberStable || o.epoch != cg.targetEpoch)
		})
	id := m.id
	why := causedBy(progress.InstanceRestarted, progress.Client{Member: id, InstanceID: text(m.instanceID),
		ClientID: m.clientID, Host: m.clientHost}, q.Reason)
	if s.downgrade(in, g, nil, why, !settled, out) != errcode.None {
		return nil
	}
	ms := s.groups[g.id].members
	return &kmsg.JoinGroupResponse{Version: q.Version, Generation: ms.generation,
		ProtocolType: nullable(ms.protocolType), Protocol: nullable(ms.protocol), MemberID: id}
}

// hasCommonProtocol reports whether the joining member shares a protocol with all classic members. A later downgrade
// requires a common protocol.
func (cg *consumerGroup) hasCommonProtocol(q *kmsg.JoinGroupRequest) bool {
	return slices.ContainsFunc(q.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return !slices.ContainsFunc(cg.members, func(m *consumerMember) bool {
			return m.classic != nil && !m.classic.supports(p.Name)
		})
	})
}

// classicMember looks up a classic member and validates its instance ID and generation.
func (cg *consumerGroup) classicMember(id string, instanceID *string, generation int32) (*consumerMember, errcode.Code) {
	m := cg.member(id)
	if instanceID != nil {
		if m = cg.byInstance[*instanceID]; m != nil && m.id != id {
			return nil, fencedInstanceID
		}
	}
	switch {
	case m == nil || m.classic == nil:
		return nil, unknownMemberID
	case m.epoch != generation:
		return nil, illegalGeneration
	}
	return m, errcode.None
}

// syncMixed returns the current assignment of a classic member.
func (s *Shard) syncMixed(in *coordinator.In, q *kmsg.SyncGroupRequest, g *group) *kmsg.SyncGroupResponse {
	resp := &kmsg.SyncGroupResponse{Version: q.Version}
	m, code := g.consumer.classicMember(q.MemberID, q.InstanceID, q.Generation)
	switch {
	case code != errcode.None:
	case conflicts(q.ProtocolType, consumerType) || conflicts(q.Protocol, m.classic.protocols[0].name):
		code = inconsistentGroupProtocol
	case m.epoch < g.consumer.targetEpoch && m.state != memberUnrevoked:
		code = rebalanceInProgress
	default:
		kind, name := consumerType, m.classic.protocols[0].name
		resp.ProtocolType, resp.Protocol, resp.MemberAssignment = &kind, &name,
			classicAssignment(in.Image, m, m.assigned.partitions)
		m.revokeDeadline = 0
		m.deadline = in.Mono + int64(m.classic.sessionMs)*millisecond
	}
	resp.ErrorCode = int16(code)
	return resp
}

// heartbeatMixed handles the heartbeat of a classic member. It makes the member rejoin if its reconciliation can
// advance.
func (s *Shard) heartbeatMixed(
	in *coordinator.In, q *kmsg.HeartbeatRequest, g *group, out *coordinator.Out,
) errcode.Code {
	cg := g.consumer
	m, code := cg.classicMember(q.MemberID, q.InstanceID, q.Generation)
	if code != errcode.None {
		return code
	}
	m.deadline = in.Mono + int64(m.classic.sessionMs)*millisecond
	if in.Refused == errcode.None { // there may be no consumer-protocol member to trigger this
		s.checkTopicChanges(in, g, out)
		s.updateTargetAssignment(in, g, out)
	}
	if m.epoch >= cg.targetEpoch && m.state != memberUnrevoked &&
		!(m.state == memberUnreleased && cg.isTargetReleased(m)) {
		return errcode.None
	}
	if m.revokeDeadline == 0 { // the deadline for its JoinGroup request
		m.revokeDeadline = in.Mono + int64(m.rebalanceMs)*millisecond
		s.scheduleMemberTimer(in, g, m, out)
	}
	return rebalanceInProgress
}

// isTargetReleased reports whether other members have released all partitions of a member's target assignment.
func (cg *consumerGroup) isTargetReleased(m *consumerMember) bool {
	return !slices.ContainsFunc(m.target, func(p partitionID) bool { return cg.owners[p] != nil && cg.owners[p] != m })
}

// leaveMixed removes members of either protocol, on their own or an administrator's request. It returns an error code
// for each.
func (s *Shard) leaveMixed(in *coordinator.In, leaving []kmsg.LeaveGroupRequestMember, g *group,
	out *coordinator.Out) []errcode.Code {
	codes, named := make([]errcode.Code, len(leaving)), map[*consumerMember]bool{}
	var removed []*consumerMember
	for i := range leaving {
		m, code := g.consumer.findLeavingMember(&leaving[i])
		if code == errcode.None && in.Refused != errcode.None {
			code = coordinator.ClientError(in.Refused)
		}
		if codes[i] = code; code == errcode.None && !named[m] {
			named[m], removed = true, append(removed, m)
		}
	}
	if refused := s.fenceAll(in, g, removed, out); refused != errcode.None {
		for i := range codes {
			if codes[i] == errcode.None {
				codes[i] = refused
			}
		}
	}
	return codes
}

// findLeavingMember returns the member that an entry of a LeaveGroup request identifies.
func (cg *consumerGroup) findLeavingMember(q *kmsg.LeaveGroupRequestMember) (*consumerMember, errcode.Code) {
	m := cg.member(q.MemberID)
	if q.InstanceID != nil {
		m = cg.byInstance[*q.InstanceID]
		if m != nil && q.MemberID != "" && m.id != q.MemberID {
			return nil, fencedInstanceID
		}
	}
	if m == nil {
		return nil, unknownMemberID
	}
	return m, errcode.None
}
