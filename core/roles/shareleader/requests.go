package shareleader

import (
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	specs "odradek/core/request"
	"odradek/core/share"
	"odradek/core/stream"
)

const (
	maxMemberID = 36 // in characters
	// maxExtraPartitions is the number by which the partitions of a request or a session may exceed the partitions that
	// the broker hosts.
	maxExtraPartitions = 1000
	// ackTimeoutMs is how long a request waits for its acknowledgements to be stored. It is below the
	// request timeout of clients, which would close the connection and lose their session.
	ackTimeoutMs = 20_000
)

// request is a ShareFetch or ShareAcknowledge that has no response yet. It first waits until its
// acknowledgements are stored. A ShareFetch then waits for records.
type request struct {
	*contract.Request
	number uint64
	group  *group
	member string
	done   bool

	acks     []partitionAcks // sorted by partition
	unstored int             // the number of elements of acks that wait for a write

	session  *share.Session // the session whose partitions are fetched, or nil if the request fetches nothing
	deadline int64          // the end of MaxWaitMs
	refusal  errcode.Code   // if set, the error to return at the deadline
	parkedAt []*queue
	failed   map[stream.ID]errcode.Code // partitions that failed while the fetch was waiting
}

// OnShareFetch handles a ShareFetch request.
func (h *Host) OnShareFetch(from *contract.Request) {
	body := from.Body.(*kmsg.ShareFetchRequest)
	h.stats.Fetches++
	if r := h.admit(from, body.GroupID, body.MemberID); r != nil {
		h.isolatePanics(r.group, func() { h.beginFetch(r, body) })
	}
}

// OnShareAcknowledge handles a ShareAcknowledge request.
func (h *Host) OnShareAcknowledge(from *contract.Request) {
	body := from.Body.(*kmsg.ShareAcknowledgeRequest)
	if r := h.admit(from, body.GroupID, body.MemberID); r != nil {
		h.isolatePanics(r.group, func() { h.beginAcknowledge(r, body) })
	}
}

// admit registers a request, or rejects it and returns nil.
func (h *Host) admit(from *contract.Request, group, member *string) *request {
	r := &request{Request: from}
	switch {
	case h.Committed.Feature(image.ShareVersion) == 0:
		h.sendError(r, errcode.UnsupportedVersion)
		return nil
	case group == nil || member == nil || *member == "" || utf8.RuneCountInString(*member) > maxMemberID:
		h.sendError(r, errcode.InvalidRequest)
		return nil
	}
	r.number, r.group, r.member = h.NewID(), h.groupNamed(*group), *member
	h.requests[r.number], h.byConn[r.Conn] = r, r
	return r
}

func (r *request) key() share.SessionKey {
	return share.SessionKey{Group: r.group.name, Member: r.member}
}

func (h *Host) maxPartitions() int { return len(h.replica.Replicas) + maxExtraPartitions }

func (h *Host) beginFetch(r *request, body *kmsg.ShareFetchRequest) {
	epoch := body.ShareSessionEpoch
	named, hasAcks := namedPartitions(body)
	if body.IsRenewAck && body.MaxBytes|body.MinBytes|body.MaxRecords|body.MaxWaitMillis != 0 ||
		epoch == share.OpenEpoch && hasAcks || len(named) > h.maxPartitions() || body.MaxRecords < 0 ||
		body.ShareAcquireMode != batchOptimized && body.ShareAcquireMode != recordLimit {
		h.reject(r, errcode.InvalidRequest)
		return
	}
	if r.refusal == errcode.None {
		r.deadline = h.now() + int64(max(body.MaxWaitMillis, 0))*millisecond
	}
	s, code := h.sessionFor(r, epoch)
	if code == errcode.ShareSessionLimitReached { // the delay keeps the client from retrying in a loop
		r.refusal, h.awaitingSession = code, append(h.awaitingSession, r)
		h.Timers.Set(r.timer(), r.deadline)
		return
	}
	if r.refusal = errcode.None; code != errcode.None {
		h.reject(r, code)
		return
	}
	h.stopFetch(r.group, r.member)
	if h.sessions.Update(s, named, forgottenPartitions(body)); len(s.Parts) > h.maxPartitions() {
		h.closeSession(s)
		h.reject(r, errcode.InvalidRequest)
		return
	}
	if hasAcks {
		h.acknowledge(r, acksOfFetch(body))
	}
	if epoch == share.CloseEpoch {
		h.closeSession(s)
	} else if !body.IsRenewAck {
		r.session, r.group.fetches[r.member] = s, r
	}
	h.tryComplete(r)
}

func (h *Host) beginAcknowledge(r *request, body *kmsg.ShareAcknowledgeRequest) {
	named := 0
	for i := range body.Topics {
		named += len(body.Topics[i].Partitions)
	}
	if named > h.maxPartitions() {
		h.reject(r, errcode.InvalidRequest)
		return
	}
	s, code := h.sessions.Continue(r.key(), body.ShareSessionEpoch)
	if code != errcode.None {
		h.reject(r, code)
		return
	}
	if h.acknowledge(r, acksOfAcknowledge(body)); body.ShareSessionEpoch == share.CloseEpoch {
		h.closeSession(s)
	}
	h.tryComplete(r)
}

func namedPartitions(body *kmsg.ShareFetchRequest) (ids []stream.ID, hasAcks bool) {
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			ids = append(ids, stream.ID{Topic: t.TopicID, Partition: p.Partition})
			hasAcks = hasAcks || len(p.AcknowledgementBatches) > 0
		}
	}
	return ids, hasAcks
}

func forgottenPartitions(body *kmsg.ShareFetchRequest) (ids []stream.ID) {
	if body.ShareSessionEpoch == share.OpenEpoch {
		return nil
	}
	for _, t := range body.ForgottenTopicsData {
		for _, partition := range t.Partitions {
			ids = append(ids, stream.ID{Topic: t.TopicID, Partition: partition})
		}
	}
	return ids
}

// sessionFor opens or continues the session of a ShareFetch.
func (h *Host) sessionFor(r *request, epoch int32) (*share.Session, errcode.Code) {
	if epoch != share.OpenEpoch {
		return h.sessions.Continue(r.key(), epoch)
	}
	s, created := h.sessions.Open(r.key(), uint64(r.Conn), h.Config.Shares.MaxSessions)
	if s == nil {
		return nil, errcode.ShareSessionLimitReached
	}
	if g := r.group; created {
		g.sessions++
		h.groups[g.name] = g
		for _, q := range g.queues { // the group may have been empty, so its offsets may have been reset
			q.store.wantsRead = true
			h.wake(q)
		}
	}
	return s, errcode.None
}

// closeSession closes a session and releases the member's records. This includes records of partitions that the member
// has removed from the session.
func (h *Host) closeSession(s *share.Session) {
	g := h.groups[s.Group]
	h.sessions.Close(s)
	h.stopFetch(g, s.Member)
	g.sessions--
	h.configure(g)
	for _, q := range g.queues {
		if q.records != nil {
			q.records.ReleaseMember(s.Member, &g.rules)
		}
		if g.sessions == 0 {
			q.store.confirmed, q.batches = false, batchCache{}
		}
		h.wake(q)
	}
	h.forgetIfUnused(g)
}

// admitWaitingFetches opens sessions for the fetches that are waiting because the session limit was reached, oldest
// first. This helps a client that reconnects before the broker has noticed that its old connection is closed.
func (h *Host) admitWaitingFetches() {
	for len(h.awaitingSession) > 0 {
		if sessions, _ := h.sessions.Len(); sessions >= h.Config.Shares.MaxSessions {
			return
		}
		r := h.awaitingSession[0]
		h.awaitingSession, r.group = slices.Delete(h.awaitingSession, 0, 1), h.groupNamed(r.group.name)
		h.Timers.Cancel(r.timer())
		h.isolatePanics(r.group, func() { h.beginFetch(r, r.Body.(*kmsg.ShareFetchRequest)) })
	}
}

// stopFetch makes a member's earlier fetch return without records.
func (h *Host) stopFetch(g *group, member string) {
	if r := g.fetches[member]; r != nil {
		delete(g.fetches, member)
		r.session, h.ready = nil, append(h.ready, r)
	}
}

// ConnectionClosed abandons a connection's request and ends its sessions.
func (h *Host) ConnectionClosed(conn contract.ConnID) {
	if r := h.byConn[conn]; r != nil {
		h.finish(r)
	}
	for _, s := range h.sessions.OfConn(uint64(conn)) {
		h.stats.SessionEvictions++
		h.isolatePanics(h.groups[s.Group], func() { h.closeSession(s) })
	}
}

func (r *request) timer() env.TimerKey { return env.Key(env.TimerShareRequest, r.number) }

// RequestDue handles the timer of a request.
func (h *Host) RequestDue(number uint64) {
	r := h.requests[number]
	switch {
	case r == nil:
	case r.refusal != errcode.None:
		h.reject(r, r.refusal)
	default:
		for i := range r.acks { // the write continues, so the outcome is unknown
			h.completeAck(pendingAck{r, i}, errcode.RequestTimedOut)
		}
		h.ready = append(h.ready, r)
	}
}

// tryComplete responds to a request unless the request has to wait.
func (h *Host) tryComplete(r *request) {
	switch {
	case r.done || r.unstored > 0:
	case r.session != nil:
		h.fetch(r)
	default:
		h.respond(r, nil)
	}
}

// finish unregisters a request.
func (h *Host) finish(r *request) {
	r.done = true
	if r.park(nil); r.refusal != errcode.None {
		h.awaitingSession = slices.DeleteFunc(h.awaitingSession, func(x *request) bool { return x == r })
	}
	h.Timers.Cancel(r.timer())
	delete(h.requests, r.number)
	delete(h.byConn, r.Conn)
	if r.group.fetches[r.member] == r {
		delete(r.group.fetches, r.member)
	}
}

// reject fails a whole request.
func (h *Host) reject(r *request, code errcode.Code) {
	h.finish(r)
	h.sendError(r, code)
}

func (h *Host) sendError(r *request, code errcode.Code) {
	if _, isFetch := r.Body.(*kmsg.ShareFetchRequest); isFetch {
		h.stats.FailedFetches++
	} else {
		h.stats.Acknowledgements++
		h.stats.FailedAcknowledgements++
	}
	h.Answer(r.Request, specs.Refuse(r.Body, code))
}
