package shards

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/fault"
	"odradek/core/request"
)

// An error of the code itself, met in the state of one group, transactional id or partition, costs
// that one its service and nobody else. Operators hear of it; in the simulator it is a finding.

// faultOf takes an error in a coordinator's machine. A request that only reads is refused, and no
// more. Anything else may have left the machine's memory half changed. The log has nothing of that:
// the partition is loaded from it anew, without the group, or the transactional id, in whose state
// it happened. That one is served again by the next coordinator, or after a start.
func (h *Host) faultOf(s *Shard, whose string, f *fault.Fault) {
	of, asked := s.of, s.of.requests[s.asked]
	if asked.Request != nil {
		if names := named(asked.Request); len(names) == 1 {
			whose = of.ownerOf(names[0])
		}
		h.answerPart(of, s.asked, request.CoordinatorError(asked.Request, errcode.UnknownServerError))
	}
	fields := []contract.KeyValue{env.Text("topic", of.topic), env.Number("partition", s.Rep.ID.Partition),
		env.Text(of.whose, whose)}
	if asked.Request != nil && request.RouteOf(asked.of.request.Key).ReadOnly {
		h.NoteFault(f, "the broker rejected the request that caused the error; no data is lost", fields...)
		return
	}
	h.refuseAsked(s, errcode.NotCoordinator)
	h.endShard(s)
	next := h.newShard(of, s.Rep)
	if whose == "" {
		h.NoteFault(f, of.unserved, fields...)
		next.Broken = true
		return
	}
	h.NoteFault(f, "this group or transactional ID is unavailable until this node restarts or another broker becomes "+
		"its coordinator; all others are not affected", fields...)
	if of.givenUp == nil {
		of.givenUp = map[string]int32{}
	}
	of.givenUp[whose] = s.Rep.ID.Partition
	h.loadShard(next)
}
