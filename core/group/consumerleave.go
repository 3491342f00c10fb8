package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// leaveConsumer removes a member. A static member may leave temporarily. It then keeps its partitions until its session
// expires, except for those that it was revoking.
func (s *Shard) leaveConsumer(in *coordinator.In, q *kmsg.ConsumerGroupHeartbeatRequest,
	resp *kmsg.ConsumerGroupHeartbeatResponse, out *coordinator.Out) *rejection {
	g := s.groups[q.Group]
	if g == nil || g.consumer == nil {
		return reject(groupIDNotFound, "Group %s is not a consumer group.", q.Group)
	}
	cg := g.consumer
	m := cg.member(q.MemberID)
	if q.InstanceID != nil {
		m = cg.byInstance[*q.InstanceID]
	}
	switch {
	case m == nil:
		return reject(unknownMemberID, "Member %s is not a member of group %s.", q.MemberID, q.Group)
	case m.id != q.MemberID:
		return reject(fencedInstanceID, "Static member %s with instance id %s was fenced by member %s.", q.MemberID,
			*q.InstanceID, m.id)
	case in.Refused != errcode.None:
		return reject(coordinator.ClientError(in.Refused), "The coordinator cannot update the group at the moment.")
	}
	resp.MemberID, resp.MemberEpoch = &m.id, q.MemberEpoch
	if q.MemberEpoch == epochStaticLeave {
		// The member that replaces this one owns the partitions from epoch 0.
		departed := currentAssignment{epoch: epochStaticLeave, previousEpoch: m.epoch, state: m.state,
			assigned: ownedFromEpoch(m.assigned.partitions, 0)}
		if departed.state == memberUnrevoked {
			departed.state = memberStable
		}
		cg.write(g, out, currentPair(g.id, m.id, &departed))
		m.revokeDeadline = 0 // only the session timeout applies now
		return nil
	}
	if code := s.fenceMembers(in, g, []*consumerMember{m}, out); code != errcode.None {
		return reject(code, "The coordinator cannot update the group at the moment.")
	}
	return nil
}

// fenceMembers removes members and triggers a new assignment. If only classic members remain, it downgrades the group.
func (s *Shard) fenceMembers(
	in *coordinator.In, g *group, removed []*consumerMember, out *coordinator.Out,
) errcode.Code {
	cg := g.consumer
	if s.canDowngrade(cg, removed) && !allUseClassicProtocol(removed) {
		first := removed[0]
		why := causedBy(progress.Left, progress.Client{Member: first.id, InstanceID: text(first.instanceID),
			ClientID: first.clientID, Host: first.clientHost}, nil)
		// UNKNOWN_SERVER_ERROR means that the downgrade exceeds a batch.
		if code := s.downgrade(in, g, removed, why, true, out); code != errcode.UnknownServerError {
			return code
		}
	}
	cg.write(g, out, cg.removalRecords(g.id, removed)...)
	return errcode.None
}

// removalRecords returns the records that remove the given members.
func (cg *consumerGroup) removalRecords(id string, removed []*consumerMember) (pairs []coordinator.Pair) {
	for _, m := range removed {
		pairs = append(pairs, memberTombstones(id, m.id)...)
	}
	pairs = append(pairs, cg.unusedPatterns(id, cg.usedPatterns(removed))...)
	pairs = append(pairs, cg.epochPair(id, cg.epoch+1, cg.hash))
	if len(removed) == len(cg.members) { // an empty group needs no assignment
		pairs = append(pairs, targetEpochPair(id, cg.epoch+1))
	}
	return pairs
}

func allUseClassicProtocol(members []*consumerMember) bool {
	return !slices.ContainsFunc(members, func(m *consumerMember) bool { return m.classic == nil })
}

// consumerDue removes the members whose session has expired or that have not revoked their partitions in time.
func (s *Shard) consumerDue(in *coordinator.In, g *group, late int64, out *coordinator.Out) {
	cg := g.consumer
	session := int64(s.config.ConsumerSessionMs) * millisecond // the timeouts of individual members are similar
	// The node was paused, and heartbeats may still be unread.
	if late > session/2 {
		for _, m := range cg.members {
			m.deadline = max(m.deadline, in.Mono+session)
			if m.revokeDeadline != 0 {
				m.revokeDeadline = max(m.revokeDeadline, in.Mono+session)
			}
		}
	}
	var removed []*consumerMember
	for _, m := range cg.members {
		if m.deadline <= in.Mono || m.revokeDeadline != 0 && m.revokeDeadline <= in.Mono {
			removed = append(removed, m)
		}
	}
	if in.Refused != errcode.None {
		if len(cg.members) > 0 {
			s.scheduleTimer(g, in.Mono+retryMs*millisecond, out)
		}
		return
	}
	for _, m := range removed {
		if m.deadline <= in.Mono {
			g.explainRemoval(in, m.id, missedSession, m.sessionMs(s.config.ConsumerSessionMs))
		} else {
			g.explainRemoval(in, m.id, missedRevoke, m.rebalanceMs)
		}
	}
	if s.fenceAll(in, g, removed, out) != errcode.None {
		s.scheduleTimer(g, in.Mono+retryMs*millisecond, out)
		return
	}
	if s.groups[g.id] != g || g.consumer != cg {
		return // the group was downgraded
	}
	s.resolvePatterns(in, g, out)
	if len(cg.members) > 0 {
		s.scheduleTimer(g, max(cg.nextDeadline(), in.Mono+soon), out)
	}
}

// maxRemovalsPerBatch limits the number of members that one batch removes.
const maxRemovalsPerBatch = 1000

// fenceAll removes members in as few batches as possible.
func (s *Shard) fenceAll(in *coordinator.In, g *group, removed []*consumerMember, out *coordinator.Out) errcode.Code {
	for cg := g.consumer; len(removed) > 0; {
		n := min(len(removed), s.config.Limits.Of(maxRemovalsPerBatch))
		for n > 1 && coordinator.Size(cg.removalRecords(g.id, removed[:n])) > int(in.MaxBatch) {
			n = (n + 1) / 2
		}
		if code := s.fenceMembers(in, g, removed[:n], out); code != errcode.None {
			return code
		}
		if removed = removed[n:]; s.groups[g.id] != g || g.consumer != cg { // the group was downgraded
			s.removeClassicMembers(in, s.groups[g.id], removed, out)
			return errcode.None
		}
	}
	return errcode.None
}

// removeClassicMembers removes members from a group that was just downgraded to the classic protocol.
func (s *Shard) removeClassicMembers(in *coordinator.In, g *group, removed []*consumerMember, out *coordinator.Out) {
	for _, was := range removed {
		if m := g.members.byID[was.id]; m != nil {
			g.removeMember(m, out)
		}
	}
	if len(removed) > 0 {
		s.rebalance(in, g, g.history.last, out)
	}
}

// nextDeadline returns the earliest deadline in the group.
func (cg *consumerGroup) nextDeadline() int64 {
	at := cg.members[0].deadline
	for _, m := range cg.members {
		at = min(at, m.deadline)
		if m.revokeDeadline != 0 {
			at = min(at, m.revokeDeadline)
		}
	}
	for _, p := range cg.patterns {
		if p.due != 0 {
			at = min(at, p.due)
		}
	}
	if cg.resolvable() {
		return soon
	}
	return at
}

// restoreConsumer starts a session for each member that was loaded.
func (s *Shard) restoreConsumer(in *coordinator.In, g *group, out *coordinator.Out) {
	cg := g.consumer
	for _, m := range cg.members {
		m.deadline = in.Mono + int64(m.sessionMs(s.sessionTimeoutMs(in, g)))*millisecond
		if m.state == memberUnrevoked {
			m.revokeDeadline = in.Mono + int64(m.rebalanceMs)*millisecond
		}
	}
	cg.scheduleRefresh(in.Mono)
	if len(cg.members) > 0 {
		s.scheduleTimer(g, max(cg.nextDeadline(), in.Mono+soon), out)
	}
}
