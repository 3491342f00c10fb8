package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// assignment returns the SyncGroup response for a member.
func (g *group) assignment(m *member, version int16, code errcode.Code) *kmsg.SyncGroupResponse {
	resp := &kmsg.SyncGroupResponse{Version: version, ErrorCode: int16(code)}
	if code == errcode.None {
		resp.ProtocolType, resp.Protocol = nullable(g.members.protocolType), nullable(g.members.protocol)
		resp.MemberAssignment = m.assignment
	}
	return resp
}

func (s *Shard) syncGroup(in *coordinator.In, token uint64, q *kmsg.SyncGroupRequest, out *coordinator.Out) {
	g := s.groups[q.Group]
	if g != nil && g.consumer != nil && !lacksProtocol(q) {
		reply(out, token, g.scope, s.syncMixed(in, q, g))
		return
	}
	m, code := checkSync(g, q)
	if code != errcode.None {
		reply(out, token, coordinator.ScopeOf(q.Group), &kmsg.SyncGroupResponse{Version: q.Version, ErrorCode: int16(code)})
		return
	}
	if g.members.state == Stable {
		m.synced = true
		s.renewSession(in, g, m, out)
		reply(out, token, g.scope, g.assignment(m, q.Version, errcode.None))
		return
	}
	if m == g.members.leader {
		s.assign(in, token, q, g, m, out)
		return
	}
	g.respondSync(m, rebalanceInProgress, out) // fails any older request, which the client has abandoned
	m.sync, m.synced = pendingRequest{token, q.Version, true}, true
}

// lacksProtocol reports whether a request omits the protocol although its version requires it.
func lacksProtocol(q *kmsg.SyncGroupRequest) bool {
	return q.Version >= 5 && (q.ProtocolType == nil || q.Protocol == nil)
}

func checkSync(g *group, q *kmsg.SyncGroupRequest) (*member, errcode.Code) {
	if lacksProtocol(q) {
		return nil, inconsistentGroupProtocol
	}
	if q.Group == "" {
		return nil, invalidGroupID
	}
	if g == nil || g.state() == Empty {
		return nil, unknownMemberID
	}
	ms := g.members
	m, code := ms.check(q.MemberID, q.InstanceID)
	switch {
	case code != errcode.None:
		return nil, code
	case q.Generation != ms.generation:
		return nil, illegalGeneration
	case conflicts(q.ProtocolType, ms.protocolType) || conflicts(q.Protocol, ms.protocol):
		return nil, inconsistentGroupProtocol
	case ms.state == PreparingRebalance:
		return nil, rebalanceInProgress
	}
	return m, errcode.None
}

// conflicts reports whether the client's value conflicts with the group's. A missing value on either side is not a
// conflict.
func conflicts(requested *string, actual string) bool {
	return requested != nil && actual != "" && *requested != actual
}

// assign persists the leader's assignment and responds to all waiting members. The responses are sent when the record
// is committed.
func (s *Shard) assign(in *coordinator.In, token uint64, q *kmsg.SyncGroupRequest, g *group, leader *member,
	out *coordinator.Out) {
	ms := g.members
	assigned := make(map[string][]byte, len(q.GroupAssignment))
	for i := range q.GroupAssignment {
		assigned[q.GroupAssignment[i].MemberID] = q.GroupAssignment[i].MemberAssignment
	}
	d := ms.stored()
	for i := range d.members {
		d.members[i].assignment = assigned[d.members[i].id]
	}
	if code := g.store(in, d, out); code != errcode.None {
		s.rejectAssignment(in, token, q, g, code, out)
		return
	}
	s.totals.Rebalances++
	ms.enter(Stable, in.Wall)
	g.respondSync(leader, rebalanceInProgress, out)
	leader.sync, leader.synced = pendingRequest{token, q.Version, true}, true
	for _, m := range ms.joinOrder {
		if m.sync.active {
			g.respondSync(m, errcode.None, out)
			s.renewSession(in, g, m, out)
		}
	}
}

// rejectAssignment makes the leader retry. If the assignment is too large to store, a retry cannot succeed, so all
// members get the error and the group rebalances.
func (s *Shard) rejectAssignment(in *coordinator.In, token uint64, q *kmsg.SyncGroupRequest, g *group,
	code errcode.Code, out *coordinator.Out) {
	reply(out, token, g.scope, &kmsg.SyncGroupResponse{Version: q.Version, ErrorCode: int16(code)})
	if code != errcode.UnknownServerError {
		return
	}
	for _, m := range g.members.joinOrder {
		g.respondSync(m, code, out)
	}
	s.rebalance(in, g, causedBy(progress.TooLarge, g.members.leader.client(), nil), out)
}
