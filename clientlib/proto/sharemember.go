package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

const (
	shareHeartbeatVersion = 1
	leaveEpoch            = -1
	shareUnsupportedHint  = "share groups require the feature share.version; odradek cluster features shows its level"
)

// shareMember is the state of a share consumer's group membership.
type shareMember struct {
	retryState
	id          string
	epoch       int32
	active      bool // the application has asked for records
	registered  bool // the coordinator may know the member
	subscribed  bool // the last heartbeat succeeded, so the next one can omit the subscription
	inFlight    bool
	heartbeatAt int64
}

// heartbeat sends the heartbeat that joins the group, maintains the membership or leaves the group. The member leaves
// only after its sessions have ended, so that no leader still has state in memory when an operator resets the empty
// group.
func (q *Share) heartbeat(c *Client) {
	m := &q.member
	leaving := q.closing && len(q.sessions) == 0
	if leaving && !m.registered {
		q.Abandon(c)
		return
	}
	if !m.active || m.inFlight || c.now < m.retryAt || c.now < m.heartbeatAt && !leaving {
		return
	}
	for _, topic := range q.cfg.Topics {
		c.meta.want(topic) // assignments contain only topic IDs
	}
	at, err := c.coordinatorPeer(GroupCoordinator, q.cfg.ID, forShareGroup)
	if err != nil {
		q.heartbeatFailed(c, err)
	}
	if at == nil {
		return
	}
	if !c.reach(at) {
		if at.id == 0 && at.cause != nil {
			q.coordinatorLost(c, at, at.cause)
		}
		return
	}
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.GroupID, req.MemberID, req.MemberEpoch = q.cfg.ID, m.id, m.epoch
	if leaving {
		req.MemberEpoch = leaveEpoch
	} else if !m.subscribed {
		req.SubscribedTopicNames = q.cfg.Topics
		if q.cfg.Rack != "" {
			req.RackID = &q.cfg.Rack
		}
	}
	q.lastRequest++
	switch c.askFrom(at, req, shareHeartbeatVersion, shareHeartbeatVersion, tag{ownShare, q.lastRequest},
		c.cfg.RequestTimeout) {
	case askedPeer:
		m.inFlight, m.registered = true, true
	case peerTooOld:
		cause := q.error("ShareGroupHeartbeat", at, 0, nil)
		cause.Cause, cause.Hint = ErrUnsupported, shareUnsupportedHint
		q.heartbeatFailed(c, cause)
	}
}

// error describes a broker's error code for the whole group.
func (q *Share) error(request string, from *peer, code int16, message *string) *Error {
	e := &Error{Op: request + " " + q.cfg.ID, Partition: -1, Broker: from.address, Code: errcode.Code(code)}
	if message != nil {
		e.Message = *message
	}
	return e
}

func (q *Share) coordinatorLost(c *Client, at *peer, cause error) {
	why := q.error("ShareGroupHeartbeat", at, 0, nil)
	why.Cause = cause
	q.member.inFlight, q.member.subscribed = false, false
	q.member.backOff(c, why)
	c.forgetCoordinator(GroupCoordinator, q.cfg.ID)
}

// heartbeatFailed reports an error that is not transient. A closing member then stops trying to leave the group.
func (q *Share) heartbeatFailed(c *Client, cause *Error) {
	q.member.registered = q.member.registered && !q.closing
	q.member.backOff(c, cause)
	q.fail(cause)
}

func (q *Share) onHeartbeat(c *Client, from *peer, req *kmsg.ShareGroupHeartbeatRequest,
	resp *kmsg.ShareGroupHeartbeatResponse) {
	m, cause := &q.member, q.error("ShareGroupHeartbeat", from, resp.ErrorCode, resp.ErrorMessage)
	m.inFlight, m.subscribed = false, cause.Code == errcode.None
	switch code := cause.Code; {
	case Retriable(code):
		if movedCoordinator(code) {
			c.forgetCoordinator(GroupCoordinator, q.cfg.ID)
		}
		m.backOff(c, cause)
	case req.MemberEpoch == leaveEpoch:
		m.registered = false
	case code == errcode.None:
		if q.failure == m.why {
			q.failure = nil
		}
		m.retryState, m.epoch = retryState{}, resp.MemberEpoch
		m.heartbeatAt = c.now + int64(max(resp.HeartbeatIntervalMillis, 1))*millisecond
		if resp.Assignment != nil {
			q.assign(c, resp.Assignment)
		}
	case m.epoch > 0 && (code == unknownMemberID || code == fencedMemberEpoch || code == errcode.GroupIDNotFound):
		m.epoch, q.assigned = 0, nil // locks belong to the sessions and remain valid
	default:
		switch code {
		case errcode.UnsupportedVersion:
			cause.Hint = shareUnsupportedHint
		case errcode.GroupIDNotFound:
			cause.Hint = "a group of another type has this ID; choose a different ID"
		}
		q.heartbeatFailed(c, cause)
	}
}

func (q *Share) assign(c *Client, assignment *kmsg.ShareGroupHeartbeatResponseAssignment) {
	var list []*sharePartition
	for _, t := range assignment.TopicPartitions {
		for _, partition := range t.Partitions {
			key := shareKey{t.TopicID, partition}
			p := findSharePartition(q.assigned, key)
			if p == nil {
				p = &sharePartition{shareKey: key, receivedAt: c.now}
			}
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *sharePartition) int { return a.compare(b.shareKey) })
	q.assigned = list
}

func findSharePartition(sorted []*sharePartition, key shareKey) *sharePartition {
	if i, ok := slices.BinarySearchFunc(sorted, key, (*sharePartition).compare); ok {
		return sorted[i]
	}
	return nil
}
