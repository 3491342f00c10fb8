package proto

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// ShareConfig configures a Share. A zero field selects the default in brackets.
type ShareConfig struct {
	ID       string // group.id
	Topics   []string
	MaxBytes int32 // the size limit of one response [50 MiB]
	MaxWait  int64 // how long a broker waits for records, in nanoseconds [500 ms]
	Rack     string
}

// ErrLockLost means that a record's lock expired, or that its share session or leader was lost. The
// group may receive the record again.
var ErrLockLost = errors.New("the record lock was lost")

// Share is a member of a share group (KIP-932). It sends heartbeats to the group coordinator, and
// keeps one share session with each leader of its partitions.
type Share struct {
	cfg      ShareConfig
	member   shareMember
	assigned []*sharePartition // sorted by key
	sessions []*shareSession

	want      int  // the number of records that the application is waiting for
	strict    bool // brokers must not round want up to a batch boundary
	autoRenew bool
	ready     []*ShareDelivery // acquired, but not yet taken

	lastRequest uint64
	lastAck     uint64 // the sequence number of the newest acknowledgement
	due         uint64 // acknowledgements up to this one are sent as soon as possible
	urgent      uint64 // acknowledgements up to this one must not wait for a fetch
	changes     uint64

	failure     *Error
	ackFailures []ackFailure
	closing     bool
	closed      bool
}

// shareKey identifies a partition in share requests.
type shareKey struct {
	id        record.UUID
	partition int32
}

func (k shareKey) compare(o shareKey) int {
	return cmp.Or(slices.Compare(k.id[:], o.id[:]), cmp.Compare(k.partition, o.partition))
}

// sharePartition is an assigned partition.
type sharePartition struct {
	shareKey
	retryState
	topic      string // empty until the metadata contains the topic ID
	receivedAt int64
}

// retryState holds the backoff between failed attempts.
type retryState struct {
	retryAt  int64
	failures int
	why      *Error // the last failure
}

func (r *retryState) backOff(c *Client, cause *Error) {
	r.failures++
	r.why, r.retryAt = cause, c.now+c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, r.failures)
}

// NewShare creates the client's share consumer, which joins its group at the first Want. An earlier
// one must be closed.
func (c *Client) NewShare(cfg ShareConfig) *Share {
	cfg.MaxBytes, cfg.MaxWait = cmp.Or(cfg.MaxBytes, 50<<20), cmp.Or(cfg.MaxWait, 500*millisecond)
	cfg.Topics = slices.Compact(slices.Sorted(slices.Values(cfg.Topics)))
	var id record.UUID
	c.rng.Bytes(id[:])
	q := &Share{cfg: cfg, member: shareMember{id: id.String()}}
	c.parts[ownShare] = q
	return q
}

// MemberID returns the ID by which brokers know the member.
func (q *Share) MemberID() string { return q.member.id }

// Changes returns a counter that rises whenever a waiting application should check its condition.
func (q *Share) Changes() uint64 { return q.changes }

// Want sets how many records the application is waiting for, and sends the queued acknowledgements.
// With 0, no further fetch starts. Unless strict is set, brokers may round up to whole batches.
func (q *Share) Want(c *Client, now int64, records int, strict bool) {
	q.want, q.strict, q.due = records, strict, q.lastAck
	q.member.active = q.member.active || records > 0
	c.run(now)
}

// Take returns up to limit acquired records. If there are any, fetching stops until the next Want.
func (q *Share) Take(now int64, limit int) []*ShareDelivery {
	for _, s := range q.sessions {
		q.checkLocks(s, now)
	}
	n := min(limit, len(q.ready))
	taken := q.ready[:n:n]
	if q.ready = q.ready[n:]; len(q.ready) == 0 {
		q.ready = nil
	}
	if n > 0 {
		q.want = 0
	}
	return taken
}

// Failure returns and clears an error that retries are unlikely to resolve. The member keeps retrying.
func (q *Share) Failure() *Error {
	failure := q.failure
	q.failure = nil
	return failure
}

func (q *Share) fail(cause *Error) {
	q.failure = cause
	q.changes++
}

// Assignment returns the assigned partitions whose topic names are known.
func (q *Share) Assignment() (list []TopicPartition) {
	for _, p := range q.assigned {
		if p.topic != "" {
			list = append(list, TopicPartition{p.topic, p.partition})
		}
	}
	slices.SortFunc(list, comparePartitions)
	return list
}

// Waiting explains why no records arrive. A problem with the group comes first, without a topic.
func (q *Share) Waiting(c *Client) (list []Wait) {
	if cause := cmp.Or(q.member.why, c.coordinator(GroupCoordinator, q.cfg.ID).lastErr); cause != nil {
		list = append(list, Wait{"", -1, record.NoOffset, c.now, cause})
	}
	for _, topic := range q.cfg.Topics {
		if cause := c.obstacle("ShareFetch", topic, -1); cause != nil {
			list = append(list, Wait{topic, -1, record.NoOffset, c.now, cause})
		}
	}
	for _, p := range q.assigned {
		if p.topic != "" {
			cause := cmp.Or(c.obstacle("ShareFetch", p.topic, p.partition), p.why)
			list = append(list, Wait{p.topic, p.partition, record.NoOffset, p.receivedAt, cause})
		}
	}
	return list
}

// Close sends the queued acknowledgements, ends the sessions, which releases all other records, and
// leaves the group. Closed reports when it has finished.
func (q *Share) Close(c *Client, now int64) {
	q.closing, q.ready = true, nil
	q.changes++
	q.Commit(c, now)
}

// Closed reports whether the member has left its group or was abandoned.
func (q *Share) Closed() bool { return q.closed }

// Abandon closes the member's connections, which makes the brokers release its records.
func (q *Share) Abandon(c *Client) {
	if q.closed {
		return
	}
	q.closing, q.closed = true, true
	q.changes++
	for _, s := range q.sessions {
		q.endSession(s, "the consumer is closed")
	}
	c.peers = slices.DeleteFunc(c.peers, func(p *peer) bool {
		own := p.purpose == forShareSession || p.purpose == forShareGroup
		if own && p.id != 0 {
			c.fx.Close = append(c.fx.Close, p.id)
		}
		return own
	})
	q.sessions, q.assigned, c.parts[ownShare] = nil, nil, nil
}

func (q *Share) advance(c *Client) {
	for _, s := range q.sessions {
		if s.link != 0 && s.link != s.at.id {
			q.endSession(s, "the connection to the leader was closed")
		}
		q.checkLocks(s, c.now)
	}
	q.route(c)
	q.fetch(c)
	for _, s := range q.sessions {
		q.sendAcks(c, s)
	}
	q.sessions = slices.DeleteFunc(q.sessions, func(s *shareSession) bool { return !s.leads && s.link == 0 })
	q.heartbeat(c)
}

func (q *Share) answered(c *Client, from *peer, a *reply) {
	q.changes++
	if resp, ok := a.resp.(*kmsg.ShareGroupHeartbeatResponse); ok {
		q.onHeartbeat(c, from, a.req.(*kmsg.ShareGroupHeartbeatRequest), resp)
		return
	}
	s := q.session(from)
	if s == nil || s.request != a.tag.id {
		return
	}
	s.request, s.reserved = 0, 0
	switch resp := a.resp.(type) {
	case *kmsg.ShareFetchResponse:
		q.onFetch(c, s, resp)
	case *kmsg.ShareAcknowledgeResponse:
		q.onAcknowledge(c, s, resp)
	}
}

// lost handles only lost heartbeats, because advance detects when the connection of a session has closed.
func (q *Share) lost(c *Client, at *peer, _ tag, req kmsg.Request, cause error) {
	if _, ok := req.(*kmsg.ShareGroupHeartbeatRequest); ok {
		q.coordinatorLost(c, at, cause)
	}
}

func (q *Share) deadline(c *Client) (at int64, ok bool) {
	soonest := func(t int64) {
		if t > c.now && (!ok || t < at) {
			at, ok = t, true
		}
	}
	soonest(q.member.retryAt)
	soonest(q.member.heartbeatAt)
	for _, p := range q.assigned {
		soonest(p.retryAt)
	}
	for _, s := range q.sessions {
		soonest(s.retryAt)
		soonest(s.checkAt)
		if s.reserved > 0 {
			soonest(s.overdueAt)
		}
	}
	return at, ok
}
