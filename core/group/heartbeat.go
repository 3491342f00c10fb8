package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// heartbeat handles the most frequent request, so it only updates the member's deadline. It does not reset the group's
// timer, which checks the deadline when it fires.
func (s *Shard) heartbeat(in *coordinator.In, token uint64, q *kmsg.HeartbeatRequest, out *coordinator.Out) {
	code := s.processHeartbeat(in, q, out)
	reply(out, token, coordinator.NoWait, &kmsg.HeartbeatResponse{Version: q.Version, ErrorCode: int16(code)})
}

func (s *Shard) processHeartbeat(in *coordinator.In, q *kmsg.HeartbeatRequest, out *coordinator.Out) errcode.Code {
	if q.Group == "" {
		return invalidGroupID
	}
	g := s.groups[q.Group]
	if g == nil {
		return unknownMemberID
	}
	if g.consumer != nil {
		return s.heartbeatMixed(in, q, g, out)
	}
	m, code := g.members.check(q.MemberID, q.InstanceID)
	if code != errcode.None {
		return code
	}
	if q.Generation != g.members.generation {
		return illegalGeneration
	}
	m.deadline = in.Mono + int64(m.sessionMs)*millisecond
	if g.members.state == PreparingRebalance {
		return rebalanceInProgress
	}
	return errcode.None
}
