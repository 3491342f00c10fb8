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
	resp *kmsg.ConsumerGroupHeartbeatResponse, out *coordinator.Out) *refusal {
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
		// Its successor owns them from epoch 0.
		away := current{epoch: epochStaticLeave, previous: m.epoch, state: m.state,
			assigned: heldSince(m.assigned.places, 0)}
		if away.state == memberUnrevoked {
			away.state = memberStable
		}
		cg.write(g, out, currentPair(g.id, m.id, &away))
		m.revokeUntil = 0 // only the session timeout applies now
		return nil
	}
	if code := s.fence(in, g, []*consumerMember{m}, out); code != errcode.None {
		return reject(code, "The coordinator cannot update the group at the moment.")
	}
	return nil
}

// fence removes members and triggers a new assignment. If only classic members remain, it downgrades the group.
func (s *Shard) fence(in *coordinator.In, g *group, gone []*consumerMember, out *coordinator.Out) errcode.Code {
	cg := g.consumer
	if s.onlyClassic(cg, gone) && !onlyOfClassic(gone) {
		first := gone[0]
		why := causedBy(progress.Left, progress.Client{Member: first.id, InstanceID: text(first.instanceID),
			ClientID: first.clientID, Host: first.clientHost}, nil)
		// UNKNOWN_SERVER_ERROR means that the downgrade exceeds a batch.
		if code := s.downgrade(in, g, gone, why, true, out); code != errcode.UnknownServerError {
			return code
		}
	}
	cg.write(g, out, cg.without(g.id, gone)...)
	return errcode.None
}

// without returns the records that remove members.
func (cg *consumerGroup) without(id string, gone []*consumerMember) (pairs []coordinator.Pair) {
	for _, m := range gone {
		pairs = append(pairs, removal(id, m.id)...)
	}
	pairs = append(pairs, cg.unusedPatterns(id, cg.usedPatterns(gone))...)
	return append(pairs, cg.epochPair(id, cg.epoch+1, cg.hash))
}

func onlyOfClassic(members []*consumerMember) bool {
	return !slices.ContainsFunc(members, func(m *consumerMember) bool { return m.classic == nil })
}

// consumerDue removes the members whose session has expired or that have not revoked their partitions in time.
func (s *Shard) consumerDue(in *coordinator.In, g *group, late int64, out *coordinator.Out) {
	cg := g.consumer
	session := int64(s.config.ConsumerSessionMs) * millisecond // per-member timeouts are similar
	// The node was paused, and heartbeats may still be unread.
	if late > session/2 {
		for _, m := range cg.order {
			m.deadline = max(m.deadline, in.Mono+session)
			if m.revokeUntil != 0 {
				m.revokeUntil = max(m.revokeUntil, in.Mono+session)
			}
		}
	}
	var gone []*consumerMember
	for _, m := range cg.order {
		if m.deadline <= in.Mono || m.revokeUntil != 0 && m.revokeUntil <= in.Mono {
			gone = append(gone, m)
		}
	}
	if in.Refused != errcode.None {
		if len(cg.order) > 0 {
			s.wake(g, in.Mono+retryMs*millisecond, out)
		}
		return
	}
	for _, m := range gone {
		if m.deadline <= in.Mono {
			g.explainRemoval(in, m.id, missedSession, m.sessionMs(s.config.ConsumerSessionMs))
		} else {
			g.explainRemoval(in, m.id, missedRevoke, m.rebalanceMs)
		}
	}
	if s.fenceAll(in, g, gone, out) != errcode.None {
		s.wake(g, in.Mono+retryMs*millisecond, out)
		return
	}
	if s.groups[g.id] != g || g.consumer != cg {
		return // the group was downgraded
	}
	s.resolve(in, g, out)
	if len(cg.order) > 0 {
		s.wake(g, cg.next(), out)
	}
}

// fencedAtOnce limits the members that one batch removes.
const fencedAtOnce = 1000

// fenceAll removes members in as few batches as possible.
func (s *Shard) fenceAll(in *coordinator.In, g *group, gone []*consumerMember, out *coordinator.Out) errcode.Code {
	for cg := g.consumer; len(gone) > 0; {
		n := min(len(gone), s.config.Limits.Of(fencedAtOnce))
		for n > 1 && coordinator.Size(cg.without(g.id, gone[:n])) > int(in.MaxBatch) {
			n = (n + 1) / 2
		}
		if code := s.fence(in, g, gone[:n], out); code != errcode.None {
			return code
		}
		if gone = gone[n:]; s.groups[g.id] != g || g.consumer != cg { // the group was downgraded
			s.dismissAll(in, s.groups[g.id], gone, out)
			return errcode.None
		}
	}
	return errcode.None
}

// dismissAll removes members from a group that was just downgraded to the classic protocol.
func (s *Shard) dismissAll(in *coordinator.In, g *group, gone []*consumerMember, out *coordinator.Out) {
	for _, was := range gone {
		if m := g.members.byID[was.id]; m != nil {
			g.dismiss(m, out)
		}
	}
	if len(gone) > 0 {
		s.rebalance(in, g, g.history.last, out)
	}
}

// next returns the earliest deadline in the group.
func (cg *consumerGroup) next() int64 {
	at := cg.order[0].deadline
	for _, m := range cg.order {
		at = min(at, m.deadline)
		if m.revokeUntil != 0 {
			at = min(at, m.revokeUntil)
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
	for _, m := range cg.order {
		m.deadline = in.Mono + int64(m.sessionMs(s.sessionOf(in, g)))*millisecond
		if m.state == memberUnrevoked {
			m.revokeUntil = in.Mono + int64(m.rebalanceMs)*millisecond
		}
	}
	cg.scheduleRefresh(in.Mono)
	if len(cg.order) > 0 {
		s.wake(g, cg.next(), out)
	}
}
