package leader

import (
	"odradek/core/api"
	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/replica/fetch"
)

// askedBy finds out what a fetch asks for, or the code with which it is refused.
func (l *Leader) askedBy(r *contract.Request) (fetching, errcode.Code) {
	a := fetching{conn: r.Conn, correlation: r.Correlation, at: r.Reached(), FetchRequest: r.Fetch}
	if e := r.Fetch.SessionEpoch; e == api.FinalSessionEpoch || e == api.InitialSessionEpoch {
		// A full fetch ends the session that it names.
		if s, ok := l.replica.Audience(r.Fetch).Sessions.Get(r.Fetch.SessionID); ok {
			l.endSession(r.Fetch, s)
		}
		return a, errcode.None
	}
	sessions := &l.replica.Audience(r.Fetch).Sessions
	s, code := sessions.Use(r.Fetch, l.NowMs())
	switch {
	case code == errcode.FetchSessionIDNotFound:
		// One of another isolation level begins anew, but for what Kafka refuses there.
		for _, others := range l.replica.Audiences() {
			if other := others.Sessions.Refusal(r.Fetch); other != code {
				return a, other
			}
		}
		return a, code
	case code != errcode.None:
		return a, code
	case sessions.Full() && r.Fetch.ReplicaID >= 0:
		// A follower adds its partitions in several requests. After an error, it would never get to the last ones.
		l.endSession(r.Fetch, s)
		return a, errcode.None
	case sessions.Full():
		l.endSession(r.Fetch, s)
		return a, errcode.FetchSessionIDNotFound // the client asks in full, and gets no session
	case s.Len() == 0:
		l.endSession(r.Fetch, s) // answered as a fetch without session
		return a, errcode.None
	}
	if w := s.Waiter(); w != nil { // of another connection: the session has just gone on without it
		l.wake(w)
	}
	a.session, a.epoch = s, s.Epoch
	l.takeQueue(&a)
	return a, errcode.None
}

// endSession removes a session, and answers its parked fetch.
func (l *Leader) endSession(by *api.FetchRequest, s *fetch.Session) {
	l.replica.Audience(by).Sessions.Remove(s)
	if w := s.Waiter(); w != nil {
		l.wake(w)
	}
}

// takeQueue makes the request one of the partitions in the session's queue, and has each of them
// stand at its stream: before the fetch can be parked, and when the name means another topic by
// now.
func (l *Leader) takeQueue(a *fetching) {
	a.parts = a.session.Queue()
	req := *a.FetchRequest
	req.Partitions = make([]api.FetchPartition, len(a.parts))
	a.FetchRequest = &req
	for i, part := range a.parts {
		req.Partitions[i] = part.Asked
		if rep, code := l.fetchedReplica(&req, &req.Partitions[i]); code == errcode.None {
			l.replica.Audience(&req).Sessions.Register(part, rep.ID)
		}
	}
}

// overtaken reports whether the session has ended or gone on while the fetch waited: its answer
// belongs to another queue by now.
func (a *fetching) overtaken() bool {
	return a.session != nil && (a.session.Gone() || a.session.Epoch != a.epoch)
}

// finishFetch replies, with what a session makes of the response.
func (l *Leader) finishFetch(a *fetching, response *api.FetchResponse) {
	switch {
	case a.session != nil:
		l.answerSession(a, response)
	case a.SessionEpoch == api.InitialSessionEpoch:
		l.makeSession(a.FetchRequest, response)
	}
	l.hintFetch(a.at, response)
	l.Reply(contract.Reply{Conn: a.conn, Correlation: a.correlation, Key: api.Fetch, Fetch: response})
}

// makeSession makes a session of a full fetch, if there is room for it.
func (l *Leader) makeSession(req *api.FetchRequest, response *api.FetchResponse) {
	now := l.NowMs()
	sessions := &l.replica.Audience(req).Sessions
	for s := sessions.Reclaim(len(req.Partitions), now); s != nil; s = sessions.Reclaim(len(req.Partitions), now) {
		l.endSession(req, s)
	}
	evicted, ok := sessions.Make(len(req.Partitions), req.ReplicaID >= 0, now)
	if !ok {
		if sessions.Stats().Partitions+len(req.Partitions) > sessions.Capacity() {
			l.NoteLimit(limit.Reached{Name: "partitions in fetch sessions", Value: sessions.Capacity(),
				Remedy: "further consumers send full fetch requests; if that costs too much CPU time, add " +
					"brokers, or memory if the node has less than 1.2 GiB"})
		}
		return
	}
	if evicted != nil {
		l.endSession(req, evicted)
	}
	response.SessionID = sessions.Add(req, response.Partitions, now, l.Random.N).ID
}

// answerSession leaves in the response what the client does not know.
func (l *Leader) answerSession(a *fetching, response *api.FetchResponse) {
	switch {
	case a.session.Gone():
		*response = api.FetchResponse{Err: errcode.FetchSessionIDNotFound, ByID: a.ByID}
		return
	case a.overtaken():
		*response = api.FetchResponse{Err: errcode.InvalidFetchSessionEpoch, SessionID: a.session.ID, ByID: a.ByID}
		return
	}
	response.SessionID = a.session.ID
	told := response.Partitions[:0]
	for i, part := range a.parts {
		result := response.Partitions[i]
		rep, code := l.fetchable(a.FetchRequest, &a.Partitions[i])
		if code == errcode.None { // it may have come to be while the answer was looked up
			l.replica.Audience(a.FetchRequest).Sessions.Register(part, rep.ID)
		}
		// As in Kafka, a consumer receives a diverging epoch or a preferred replica until it changes its request.
		repeats := a.ReplicaID < 0 && (result.Diverges || result.Redirects)
		quiet := result.Err == errcode.None && code == errcode.None && !repeats &&
			a.Partitions[i].Offset >= readEnd(a.FetchRequest, rep)
		if part.Answer(&result, quiet) {
			told = append(told, result)
		}
	}
	response.Partitions = told
}
