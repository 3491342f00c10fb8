package shards

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/request"
)

// splitRequest is a request that is waiting for the responses to some of its parts.
type splitRequest struct {
	request  *contract.Request
	response kmsg.Response
	left     int
}

// requestPart is the part of a request that one coordinator handles.
type requestPart struct {
	of *splitRequest
	coordinator.Part
	disabled bool // it concerns a name that was disabled after a panic
}

// OnRequest serves a request that has a request.Route.
func (h *Host) OnRequest(r *contract.Request) {
	if of := &h.byKind[request.RouteOf(r.Key).Kind]; of.intercept == nil || !of.intercept(h, r) {
		h.routeRequest(r)
	}
}

// routeRequest passes the parts of a request to their coordinators.
func (h *Host) routeRequest(r *contract.Request) {
	of := &h.byKind[request.RouteOf(r.Key).Kind]
	all := &splitRequest{request: r}
	parts := h.partsOf(of, all)
	if len(parts) == 0 {
		h.Answer(r, h.unroutedResponse(of, r))
		return
	}
	if of.requests == nil {
		of.requests = map[uint64]requestPart{}
	}
	all.left = len(parts)
	for _, p := range parts {
		token := h.NewID()
		of.requests[token] = p
		h.sendToShard(of, &p, coordinator.Request{Token: token, Patient: mayBeDelayed(r), ClientID: r.ClientID,
			Conn: uint64(r.Conn), Subject: r.Subject, Body: p.Request})
	}
}

// partsOf splits a request by coordinator. A list request skips the coordinators that failed to load.
func (h *Host) partsOf(of *coordinators, all *splitRequest) (parts []requestPart) {
	body := all.request.Body
	if request.RouteOf(all.request.Key).AllShards {
		for _, s := range of.Shards {
			if !s.Broken {
				parts = append(parts, requestPart{of: all,
					Part: coordinator.Part{Partition: s.Rep.ID.Partition, Request: body}})
			}
		}
		return parts
	}
	t, ok := h.Committed.Topic(of.topic)
	if !ok || len(t.Partitions) == 0 {
		return nil
	}
	for _, p := range request.Split(body, coordinator.Among(int32(len(t.Partitions)))) {
		if len(of.disabledNames) == 0 {
			parts = append(parts, requestPart{of: all, Part: p})
			continue
		}
		for _, q := range request.Split(p.Request, of.placeByAvailability) {
			parts = append(parts, requestPart{all, coordinator.Part{Partition: p.Partition, Request: q.Request},
				q.Partition != 0})
		}
	}
	return parts
}

// placeByAvailability is a coordinator.Place that separates the names that were disabled after a panic from all others.
func (of *coordinators) placeByAvailability(name string) int32 {
	if _, givenUp := of.disabledNames[of.ownerOf(name)]; givenUp {
		return 1
	}
	return 0
}

// mayBeDelayed reports whether a request may wait without blocking others. A connection from another broker
// carries the requests of many clients.
func mayBeDelayed(r *contract.Request) bool {
	_, fromBroker := request.Sender(r.Body)
	return !fromBroker || r.Conn == contract.LoopbackConn
}

// unroutedResponse returns the response to a request that has no parts, because it is empty or the internal topic does
// not exist.
func (h *Host) unroutedResponse(of *coordinators, r *contract.Request) kmsg.Response {
	if of.disabled != nil && of.disabled(h, request.RouteOf(r.Key)) {
		return request.CoordinatorError(r.Body, errcode.UnsupportedVersion)
	}
	if answer := h.precheck(of, r.Body); answer != nil {
		return answer
	}
	if len(namesInRequest(r.Body)) == 0 {
		return r.Body.ResponseKind()
	}
	return request.CoordinatorError(r.Body, errcode.NotCoordinator)
}

func (h *Host) precheck(of *coordinators, body kmsg.Request) kmsg.Response {
	if of.precheck == nil {
		return nil
	}
	return of.precheck(h, body)
}

// namesInRequest returns the group IDs or transactional IDs in a request.
func namesInRequest(body kmsg.Request) (names []string) {
	request.Split(body, func(name string) int32 {
		names = append(names, name)
		return 0
	})
	return names
}

func (h *Host) sendToShard(of *coordinators, p *requestPart, r coordinator.Request) {
	if answer := h.precheck(of, r.Body); answer != nil {
		h.completePart(of, r.Token, answer)
		return
	}
	switch s := of.shard(p.Partition); {
	case s == nil:
		h.completePart(of, r.Token, request.CoordinatorError(r.Body, errcode.NotCoordinator))
	case s.Broken:
		h.completePart(of, r.Token, request.CoordinatorError(r.Body, errcode.CoordinatorNotAvailable))
	case !s.Serves:
		h.completePart(of, r.Token, request.CoordinatorError(r.Body, errcode.CoordinatorLoadInProgress))
	case p.disabled:
		h.completePart(of, r.Token, request.CoordinatorError(r.Body, errcode.UnknownServerError))
	default:
		s.currentToken = r.Token
		h.callShard(s, func(in *coordinator.In, out *coordinator.Out) { s.Machine.Request(in, &r, out) })
		s.currentToken = 0
	}
}

// completePart merges the response to one part, and sends the result when all parts are complete.
func (h *Host) completePart(of *coordinators, token uint64, body kmsg.Response) {
	p, ok := of.requests[token]
	if !ok {
		return
	}
	delete(of.requests, token)
	h.Timers.Cancel(env.Key(env.TimerCommitted, token))
	all := p.of
	if all.left--; all.response == nil {
		all.response = body
	} else {
		request.Merge(all.response, body)
	}
	if r := all.request; all.left == 0 {
		if order := request.RouteOf(r.Key).Order; order != nil {
			order(r.Body, all.response)
		}
		h.Answer(r, all.response)
	}
}

// failPending fails all pending requests of a coordinator, in the order of their tokens.
func (h *Host) failPending(s *Shard, code errcode.Code) {
	var tokens []uint64
	for token, p := range s.of.requests { // any order: they are sorted below
		if p.Partition == s.Rep.ID.Partition {
			tokens = append(tokens, token)
		}
	}
	slices.Sort(tokens)
	for _, token := range tokens {
		h.completePart(s.of, token, request.CoordinatorError(s.of.requests[token].Request, code))
	}
}

// Waits counts the pending client requests.
func (h *Host) Waits() []env.Waiting {
	waits := make([]env.Waiting, len(h.byKind))
	for kind := range h.byKind {
		waits[kind] = env.Waiting{Count: len(h.byKind[kind].requests), What: h.byKind[kind].waiting}
	}
	return waits
}

// Owns reports whether a timer belongs to a coordinator on this node.
func (h *Host) Owns(key env.TimerKey) bool {
	if key.Kind != env.TimerShard {
		return false
	}
	_, ok := h.findTimer(key.ID)
	return ok
}

// HasWork reports whether any coordinator events are queued.
func (h *Host) HasWork() bool { return len(h.events) > 0 }
