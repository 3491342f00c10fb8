package shards

import (
	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/request"
)

// A panic in the state of one group, transactional ID or partition makes only that one unavailable. The broker logs it,
// and the simulator reports it as a failure.

// handlePanic handles a panic in a coordinator. A read-only request simply fails. Any other operation may have left the
// in-memory state inconsistent, but has written nothing to the log. The partition is therefore reloaded without the
// affected group or transactional ID, which becomes available again after a failover or restart.
func (h *Host) handlePanic(s *Shard, owner string, f *fault.Fault) {
	kind, part := s.of, s.of.requests[s.currentToken]
	if part.Request != nil {
		if names := namesInRequest(part.Request); len(names) == 1 {
			owner = kind.ownerOf(names[0])
		}
		h.completePart(kind, s.currentToken, request.CoordinatorError(part.Request, errcode.UnknownServerError))
	}
	fields := []contract.KeyValue{env.Text("topic", kind.topic), env.Number("partition", s.Rep.ID.Partition),
		env.Text(kind.ownerLogKey, owner)}
	if part.Request != nil && request.RouteOf(part.of.request.Key).ReadOnly {
		h.NoteFault(f, "the broker rejected the request that caused the error; no data is lost", fields...)
		return
	}
	h.failPending(s, errcode.NotCoordinator)
	h.detachShard(s)
	next := h.newShard(kind, s.Rep)
	if owner == "" {
		h.NoteFault(f, kind.unserved, fields...)
		next.Broken = true
		return
	}
	h.NoteFault(f, "this group or transactional ID is unavailable until this node restarts or another broker becomes "+
		"its coordinator; all others are not affected", fields...)
	if kind.disabledNames == nil {
		kind.disabledNames = map[string]int32{}
	}
	kind.disabledNames[owner] = s.Rep.ID.Partition
	h.loadShard(next)
}
