package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// With the consumer protocol (KIP-848), a member sends only heartbeats, and the coordinator computes the assignment.
// The member revokes the partitions that it loses, and keeps consuming the rest. The member epoch replaces the
// generation.

// nextGen is the state of a KIP-848 member.
type nextGen struct {
	synced        bool             // the coordinator has the member's full state
	owned         []TopicPartition // the partitions last reported as owned
	assigned      []assignedTopic  // an assignment that waits for its topic names
	hasAssignment bool
}

type assignedTopic struct {
	id         record.UUID
	partitions []int32
}

// heartbeat848 sends a heartbeat if one is due or the member's state has changed.
func (g *Group) heartbeat848(c *Client) {
	g.takeAssignment(c)
	if !g.active || g.closing || g.failed != nil || g.fenced != nil || g.inFlight != 0 || c.now < g.retryAt {
		return
	}
	topics, known := g.subscribed()
	if !known || g.phase == groupOutside && len(g.events) > 0 {
		return
	}
	for _, name := range topics {
		c.meta.want(name) // assignments identify topics by ID
	}
	changed := !g.next.synced || !slices.Equal(topics, g.joined) ||
		len(g.events) == 0 && !slices.Equal(g.owned, g.next.owned)
	if g.phase == groupStable && c.now < g.heartbeatAt && !changed {
		return
	}
	at, err := g.peer(c, forGroup)
	if err != nil {
		g.fail(c, err)
	}
	if at == nil {
		return
	}
	if g.member == "" {
		var id record.UUID
		c.rng.Bytes(id[:])
		g.member = id.String()
	}
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch, req.InstanceID = g.cfg.ID, g.member, max(g.generation, 0), g.instance()
	if changed {
		if g.cfg.Rack != "" {
			req.RackID = &g.cfg.Rack
		}
		if g.cfg.ServerAssignor != "" {
			req.ServerAssignor = &g.cfg.ServerAssignor
		}
		req.RebalanceTimeoutMillis = int32(g.cfg.MaxPollInterval / millisecond)
		req.SubscribedTopicNames, req.Topics = append([]string{}, topics...), []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range byTopic(g.owned) {
			req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: c.meta.want(t.Topic).id, Partitions: t.Partitions})
		}
	}
	g.joined, g.next.owned, g.next.synced, g.rejoin = topics, slices.Clone(g.owned), true, false
	g.request(c, at, req, c.cfg.RequestTimeout)
}

func (g *Group) onHeartbeat848(c *Client, from *peer, resp *kmsg.ConsumerGroupHeartbeatResponse) {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		cause := g.error("ConsumerGroupHeartbeat", from, code)
		if resp.ErrorMessage != nil {
			cause.Message = *resp.ErrorMessage
		}
		g.onError848(c, cause)
		return
	}
	if resp.MemberID != nil {
		g.member = *resp.MemberID
	}
	if g.phase != groupStable {
		g.commitAt = c.now + g.cfg.AutoCommit
	}
	g.phase, g.generation, g.failures, g.confirmedAt, g.lastErr = groupStable, resp.MemberEpoch, 0, c.now, nil
	g.heartbeatAt = c.now + int64(resp.HeartbeatIntervalMillis)*millisecond
	if resp.Assignment == nil {
		return
	}
	g.next.assigned, g.next.hasAssignment = nil, true
	for _, t := range resp.Assignment.Topics {
		g.next.assigned = append(g.next.assigned, assignedTopic{t.TopicID, t.Partitions})
	}
	g.takeAssignment(c)
}

// takeAssignment turns the pending assignment into events, once all topic names are known and earlier events have been
// handled.
func (g *Group) takeAssignment(c *Client) {
	if !g.next.hasAssignment || len(g.events) > 0 || g.closing {
		return
	}
	var list []TopicPartition
	for _, t := range g.next.assigned {
		name, ok := c.meta.topicName(t.id)
		if !ok {
			c.meta.stale = true
			return
		}
		for _, p := range t.partitions {
			list = append(list, TopicPartition{name, p})
		}
	}
	slices.SortFunc(list, comparePartitions)
	g.next.hasAssignment = false
	if revoked := without(g.owned, list); len(revoked) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, revoked}})
	}
	if added := without(list, g.owned); len(added) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Assigned, added}})
	}
}

// topicName returns the name of the topic with the given ID.
func (m *metadata) topicName(id record.UUID) (string, bool) {
	for name, t := range m.topics { // any order: IDs are unique
		if t.id == id {
			return name, true
		}
	}
	return "", false
}

// onError848 handles an error in a ConsumerGroupHeartbeat response.
func (g *Group) onError848(c *Client, cause *Error) {
	g.next.synced = false
	switch {
	case cause.Code == fencedInstanceID:
		cause.Hint = "another member is using the instance ID " + g.cfg.InstanceID
		g.fenced = cause
		g.loseMembership()
	case cause.Code == unknownMemberID, cause.Code == fencedMemberEpoch:
		g.loseMembership()
	case Retriable(cause.Code) || cause.Code == unreleasedInstanceID: // the previous member's session must expire first
		if movedCoordinator(cause.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		g.failures++
		g.lastErr, g.retryAt = cause, c.now+c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, g.failures)
	default:
		g.fail(c, cause)
	}
}

// Leaving returns the request that removes the member from its group, temporarily for a static member. It returns nil
// if no request is needed.
func (g *Group) Leaving(reason string) kmsg.Request {
	static := g.cfg.InstanceID != ""
	switch {
	case g.member == "" || static && !g.cfg.NextGen:
		return nil
	case !g.cfg.NextGen:
		return g.LeaveRequest(reason)
	}
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.InstanceID, req.MemberEpoch = g.cfg.ID, g.member, g.instance(), -1
	if static {
		req.MemberEpoch = -2
	}
	return req
}
