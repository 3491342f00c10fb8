package group

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

func (s *Shard) leaveGroup(in *coordinator.In, token uint64, q *kmsg.LeaveGroupRequest, out *coordinator.Out) {
	resp := &kmsg.LeaveGroupResponse{Version: q.Version}
	if q.Group == "" {
		resp.ErrorCode = int16(invalidGroupID)
		reply(out, token, coordinator.NoWait, resp)
		return
	}
	leaving := q.Members
	if q.Version < 3 {
		leaving = []kmsg.LeaveGroupRequestMember{{MemberID: q.MemberID}}
	}
	g := s.groups[q.Group]
	left, why := false, progress.Cause{}
	var consumerCodes []errcode.Code // the results for a consumer-protocol group
	if g != nil && g.consumer != nil {
		consumerCodes = s.leaveMixed(in, leaving, g, out)
		g = s.groups[q.Group]
	}
	for i := range leaving {
		m := &leaving[i]
		code := unknownMemberID
		if consumerCodes != nil {
			code = consumerCodes[i]
		} else if g != nil {
			var cause progress.Cause
			if cause, code = g.leave(m, out); code == errcode.None && !left {
				left, why = true, cause
			}
		}
		if q.Version < 3 {
			resp.ErrorCode = int16(code)
		} else {
			resp.Members = append(resp.Members, kmsg.LeaveGroupResponseMember{MemberID: m.MemberID,
				InstanceID: m.InstanceID, ErrorCode: int16(code)})
		}
	}
	if left && g.members != nil && g.members.state != Empty {
		s.rebalance(in, g, why, out)
	}
	if g != nil {
		g.releaseIfEmpty()
	}
	reply(out, token, coordinator.ScopeOf(q.Group), resp)
}

// leave removes a member or a pending member ID. An administrator may identify a static member by its instance ID only.
func (g *group) leave(q *kmsg.LeaveGroupRequestMember, out *coordinator.Out) (progress.Cause, errcode.Code) {
	ms := g.members
	if ms.isPending(q.MemberID) {
		o := ms.pending[q.MemberID]
		delete(ms.pending, q.MemberID)
		who := progress.Client{Member: strings.Clone(q.MemberID), ClientID: o.clientID, Host: o.host}
		return causedBy(progress.Left, who, q.Reason), errcode.None
	}
	id, kind := q.MemberID, progress.Left
	if id == "" && q.InstanceID != nil && ms != nil && ms.byInstance[*q.InstanceID] != nil {
		id, kind = ms.byInstance[*q.InstanceID].id, progress.Removed
	}
	m, code := ms.check(id, q.InstanceID)
	if code != errcode.None {
		return progress.Cause{}, code
	}
	why := causedBy(kind, m.client(), q.Reason)
	g.removeMember(m, out)
	return why, errcode.None
}
