package proto

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Versions of ShareFetch and ShareAcknowledge. Version 2 adds renewal and the strict record limit.
const (
	shareVersionMin = 1
	shareVersionMax = 2
)

// finalEpoch is the session epoch of the request that closes a session.
const finalEpoch = -1

// shareSession is the share session with one leader. It has at most one request in flight, and it
// ends with its connection.
type shareSession struct {
	retryState
	at      *peer
	link    LinkID // the connection of the open session, or 0
	epoch   int32  // the epoch of the request in flight, or else of the next request
	request uint64 // the request in flight, or 0

	leads     bool              // the broker leads an assigned partition
	fetchable []*sharePartition // sorted by key
	added     []*sharePartition // the partitions in the broker's copy of the session, sorted by key

	reserved  int   // the record limit of the fetch in flight
	overdueAt int64 // when that fetch stops reserving part of the records that the application wants
	lastFetch uint64
	fetchedAt int64
	backlog   bool // the last fetch returned records

	held    []*ShareDelivery
	checkAt int64 // no lock expires or needs renewal before this time
}

func (q *Share) session(at *peer) *shareSession {
	for _, s := range q.sessions {
		if s.at == at {
			return s
		}
	}
	return nil
}

// route distributes the assigned partitions over the sessions with their leaders.
func (q *Share) route(c *Client) {
	for _, s := range q.sessions {
		s.leads, s.fetchable = false, s.fetchable[:0]
	}
	if q.closing {
		return
	}
	for _, p := range q.assigned {
		at := p.leader(c)
		if at == nil {
			c.meta.stale = true
			continue
		}
		s := q.session(at)
		if s == nil {
			s = &shareSession{at: at}
			q.sessions = append(q.sessions, s)
		}
		if s.leads = true; c.now >= p.retryAt {
			s.fetchable = append(s.fetchable, p)
		}
	}
}

// leader returns the partition's leader, or nil if the metadata lacks it.
func (p *sharePartition) leader(c *Client) *peer {
	if p.topic == "" {
		p.topic, _ = c.meta.topicName(p.id)
	}
	if p.topic == "" || c.meta.want(p.topic).id != p.id {
		return nil
	}
	if l, ok := c.meta.leaderOf(p.topic, p.partition); ok {
		return c.peer(l.broker, forShareSession)
	}
	return nil
}

// idle reports whether the session can send a request now.
func (s *shareSession) idle(c *Client) bool {
	return s.request == 0 && c.now >= s.retryAt && s.at.takes(c)
}

func (q *Share) send(c *Client, s *shareSession, req kmsg.Request, wait int64) {
	q.lastRequest++
	switch c.askFrom(s.at, req, shareVersionMin, shareVersionMax, tag{ownShare, q.lastRequest},
		c.cfg.RequestTimeout+wait) {
	case askedPeer:
		s.request, s.link = q.lastRequest, s.at.id
		return
	case peerTooOld:
		s.backOff(c, c.unsupported(s.at, kmsg.NameForKey(req.Key()), api.Key(req.Key()), shareVersionMax))
		q.fail(s.why)
	}
	q.endSession(s, "the leader does not support the request")
}

// sessionFailed handles an error code for a whole request, after which the session's epoch on the
// broker is unknown.
func (q *Share) sessionFailed(c *Client, s *shareSession, cause *Error) {
	for _, p := range s.added {
		p.why = cause
	}
	if len(s.held) > 0 {
		c.close(s.at, cause) // makes the broker release the records before their locks expire
	}
	q.endSession(s, "the share session ended with "+codeName(cause.Code))
	if s.backOff(c, cause); !Retriable(cause.Code) && cause.Code != errcode.UnknownServerError {
		q.fail(cause)
	}
}

// endSession marks the session's locks as lost. The next fetch opens a new session.
func (q *Share) endSession(s *shareSession, reason string) {
	for _, d := range s.held {
		q.lose(d, reason)
	}
	q.sweep(s)
	s.link, s.epoch, s.request, s.reserved, s.added, s.backlog = 0, 0, 0, 0, nil, false
}

// completed finishes a request that the broker accepted into the session.
func (q *Share) completed(c *Client, s *shareSession) {
	if s.epoch == finalEpoch {
		q.endSession(s, "the share session is closed")
		return
	}
	if s.epoch = max(1, s.epoch+1); c.now >= s.retryAt { // the epoch wraps around to 1
		s.retryState = retryState{}
	}
	q.sweep(s)
}
