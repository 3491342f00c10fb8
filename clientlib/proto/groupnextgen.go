package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// A member of the consumer protocol (KIP-848) sends heartbeats and nothing else. The coordinator
// assigns: what it takes away is given back first, and everything else goes on being read. The
// member's epoch takes the place of the generation.

// nextGen is what such a member has told, and was told.
type nextGen struct {
	told     bool             // the coordinator has heard all that it says
	owned    []TopicPartition // that it has told to have
	assigned []assignedTopic  // not taken up yet, since the topics are not known
	waits    bool
}

type assignedTopic struct {
	id         record.UUID
	partitions []int32
}

// beat848 sends a heartbeat when one is due, or there is something to say.
func (g *Group) beat848(c *Client) {
	g.takeAssignment(c)
	if !g.joins || g.closing || g.failed != nil || g.fenced != nil || g.asked != 0 || c.now < g.since {
		return
	}
	topics, known := g.subscribed()
	if !known || g.phase == groupOutside && len(g.events) > 0 {
		return
	}
	for _, name := range topics {
		c.meta.want(name) // assignments name topics by their ids
	}
	news := !g.next.told || !slices.Equal(topics, g.joined) || len(g.events) == 0 && !slices.Equal(g.owned, g.next.owned)
	if g.phase == groupStable && c.now < g.beatAt && !news {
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
	if news {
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
	g.joined, g.next.owned, g.next.told, g.rejoin = topics, slices.Clone(g.owned), true, false
	g.request(c, at, req, c.cfg.RequestTimeout)
}

func (g *Group) onHeartbeat848(c *Client, from *peer, resp *kmsg.ConsumerGroupHeartbeatResponse) {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		why := g.error("ConsumerGroupHeartbeat", from, code)
		if resp.ErrorMessage != nil {
			why.Message = *resp.ErrorMessage
		}
		g.refused848(c, why)
		return
	}
	if resp.MemberID != nil {
		g.member = *resp.MemberID
	}
	if g.phase != groupStable {
		g.commitAt = c.now + g.cfg.AutoCommit
	}
	g.phase, g.generation, g.failures, g.heard, g.why = groupStable, resp.MemberEpoch, 0, c.now, nil
	g.beatAt = c.now + int64(resp.HeartbeatIntervalMillis)*millisecond
	if resp.Assignment == nil {
		return
	}
	g.next.assigned, g.next.waits = nil, true
	for _, t := range resp.Assignment.Topics {
		g.next.assigned = append(g.next.assigned, assignedTopic{t.TopicID, t.Partitions})
	}
	g.takeAssignment(c)
}

// takeAssignment tells the application what it loses and gets, once the names of all topics are
// known and it has handled what came before.
func (g *Group) takeAssignment(c *Client) {
	if !g.next.waits || len(g.events) > 0 || g.closing {
		return
	}
	var list []TopicPartition
	for _, t := range g.next.assigned {
		name, ok := c.meta.named(t.id)
		if !ok {
			c.meta.stale = true
			return
		}
		for _, p := range t.partitions {
			list = append(list, TopicPartition{name, p})
		}
	}
	slices.SortFunc(list, comparePartitions)
	g.next.waits = false
	if gone := without(g.owned, list); len(gone) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, gone}})
	}
	if added := without(list, g.owned); len(added) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Assigned, added}})
	}
}

// named returns the topic that has an id.
func (m *metadata) named(id record.UUID) (string, bool) {
	for name, t := range m.topics { // any order: ids are unique
		if t.id == id {
			return name, true
		}
	}
	return "", false
}

// refused848 takes up that the coordinator refuses a heartbeat.
func (g *Group) refused848(c *Client, why *Error) {
	g.next.told = false
	switch {
	case why.Code == fencedInstanceID:
		why.Hint = "another member is using the instance ID " + g.cfg.InstanceID
		g.fenced = why
		g.lose()
	case why.Code == unknownMemberID, why.Code == fencedMemberEpoch:
		g.lose()
	case Retriable(why.Code) || why.Code == unreleasedInstanceID: // the member before it has to be missed first
		if movedCoordinator(why.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		g.failures++
		g.why, g.since = why, c.now+c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, g.failures)
	default:
		g.fail(c, why)
	}
}

// Leaving is what takes the member out of its group, or a static one for a while; nil if nothing has
// to be said.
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
