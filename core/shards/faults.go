package shards

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/fault"
	"odradek/core/request"
)

// A panic in the state of one group, transactional ID or partition makes only that one unavailable. The broker logs it,
// and the simulator reports it as a failure.

// faultOf handles a panic in a coordinator. A read-only request simply fails. Any other operation may have left the
// in-memory state inconsistent, but has written nothing to the log. The partition is therefore reloaded without the
// affected group or transactional ID, which becomes available again after a failover or restart.
func (h *Host) faultOf(s *Shard, whose string, f *fault.Fault) {
	of, asked := s.of, s.of.requests[s.asked]
	if asked.Request != nil {
		if names := named(asked.Request); len(names) == 1 {
			whose = of.ownerOf(names[0])
		}
		h.completePart(of, s.asked, request.CoordinatorError(asked.Request, errcode.UnknownServerError))
	}
	fields := []contract.KeyValue{env.Text("topic", of.topic), env.Number("partition", s.Rep.ID.Partition),
		env.Text(of.whose, whose)}
	if asked.Request != nil && request.RouteOf(asked.of.request.Key).ReadOnly {
		h.NoteFault(f, "the broker rejected the request that caused the error; no data is lost", fields...)
		return
	}
	h.failPending(s, errcode.NotCoordinator)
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
