package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// consumerProtocol is the type of all groups of consumers.
const consumerProtocol = "consumer"

// joinTwice is the version of JoinGroup from which on a new member gets its id first, and then
// joins with it.
const joinTwice = 4

// joinSlack is how much longer than the members may take a coordinator may take to answer a
// JoinGroup.
const joinSlack = 5 * second

func (g *Group) instance() *string {
	if g.cfg.InstanceID == "" {
		return nil
	}
	return &g.cfg.InstanceID
}

// join sends a JoinGroup when everything is known that it says.
func (g *Group) join(c *Client) {
	if !g.joins || g.closing || g.failed != nil || g.fenced != nil || g.asked != 0 || c.now < g.since ||
		len(g.events) > 0 {
		return
	}
	topics, known := g.subscribed()
	if !known {
		return
	}
	at, err := g.peer(c, forGroup)
	if err != nil {
		g.fail(c, err)
	}
	if at == nil {
		return
	}
	g.joined = topics
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.MemberID, req.InstanceID, req.ProtocolType = g.cfg.ID, g.member, g.instance(), consumerProtocol
	req.SessionTimeoutMillis = int32(g.cfg.SessionTimeout / millisecond)
	req.RebalanceTimeoutMillis = int32(g.cfg.MaxPollInterval / millisecond)
	self := groupMember{topics: topics, owned: g.owned, generation: g.generation}
	for _, a := range g.cfg.Assignors {
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = a.String(), a.subscription(&self, g.previous, g.cfg.Rack)
		req.Protocols = append(req.Protocols, p)
	}
	g.request(c, at, req, max(c.cfg.RequestTimeout, g.cfg.MaxPollInterval+joinSlack))
	g.awaitsID = g.asked != 0 && g.member == "" && g.cfg.InstanceID == "" && req.Version >= joinTwice
}

// request sends one of the requests of which one at a time is under way.
func (g *Group) request(c *Client, at *peer, req kmsg.Request, timeout int64) {
	g.last++
	if !c.ask(at, req, -1, tag{ownGroup, g.last}, timeout) {
		err := &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Broker: at.address, Cause: ErrUnsupported,
			Hint: "the broker does not support this consumer group protocol"}
		g.fail(c, err)
		return
	}
	g.asked = g.last
}

// fail tells the next poll why the group cannot be joined. The poll after that tries again.
func (g *Group) fail(c *Client, err *Error) {
	g.failed = err
	g.since = c.now + c.cfg.RetryBackoff
}

// joinAgain puts the next Join off after a failure that may pass.
func (g *Group) joinAgain(c *Client, why *Error) {
	g.failures++
	g.why = why
	g.phase, g.since = groupOutside, c.now+c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, g.failures)
}

func (g *Group) onJoined(c *Client, from *peer, resp *kmsg.JoinGroupResponse) {
	code := errcode.Code(resp.ErrorCode)
	if code == memberIDRequired {
		g.member = resp.MemberID
		return // the next advance joins with it
	}
	if code != errcode.None {
		g.refused(c, g.error("JoinGroup", from, code))
		return
	}
	g.member, g.generation, g.heard, g.why = resp.MemberID, resp.Generation, c.now, nil
	g.members, g.plan, g.counts = nil, nil, nil
	g.protocol = ""
	if resp.Protocol != nil {
		g.protocol = *resp.Protocol
	}
	g.phase = groupSyncing
	if resp.LeaderID != resp.MemberID || resp.SkipAssignment {
		return
	}
	assignor, ok := assignorNamed(g.protocol)
	if !ok {
		g.phase = groupOutside
		g.fail(c, &Error{Op: "JoinGroup " + g.cfg.ID, Partition: -1, Broker: from.address, Code: inconsistentProtocol,
			Message: "the group selected the unsupported assignor " + g.protocol})
		return
	}
	for i := range resp.Members {
		m, err := assignor.member(&resp.Members[i])
		if err != nil { // it gets nothing, as one without topics
			m.topics, m.owned = nil, nil
		}
		g.members = append(g.members, m)
	}
	g.phase = groupAssigning
}

// assign divides the partitions when all topics of all members are known.
func (g *Group) assign(c *Client) {
	counts, known := c.partitionCounts(subscribedTopics(g.members))
	if !known {
		return
	}
	assignor, _ := assignorNamed(g.protocol)
	shares := assignor.assign(g.members, counts)
	for _, m := range g.members {
		out := kmsg.NewConsumerMemberAssignment()
		slices.SortFunc(shares[m.id], comparePartitions)
		for _, t := range byTopic(shares[m.id]) {
			out.Topics = append(out.Topics, kmsg.ConsumerMemberAssignmentTopic(t))
		}
		a := kmsg.NewSyncGroupRequestGroupAssignment()
		a.MemberID, a.MemberAssignment = m.id, out.AppendTo(nil)
		g.plan = append(g.plan, a)
	}
	g.counts, g.phase = counts, groupSyncing
}

func (g *Group) sync(c *Client) {
	if g.asked != 0 || g.failed != nil {
		return
	}
	at, err := g.peer(c, forGroup)
	if err != nil {
		g.fail(c, err)
	}
	if at == nil {
		return
	}
	req := kmsg.NewPtrSyncGroupRequest()
	req.Group, req.Generation, req.MemberID, req.InstanceID = g.cfg.ID, g.generation, g.member, g.instance()
	kind, protocol := consumerProtocol, g.protocol
	req.ProtocolType, req.Protocol, req.GroupAssignment = &kind, &protocol, g.plan
	g.request(c, at, req, max(c.cfg.RequestTimeout, g.cfg.MaxPollInterval+joinSlack))
}

func (g *Group) onSynced(c *Client, from *peer, resp *kmsg.SyncGroupResponse) {
	if code := errcode.Code(resp.ErrorCode); code != errcode.None {
		g.refused(c, g.error("SyncGroup", from, code))
		return
	}
	told := kmsg.NewConsumerMemberAssignment()
	if len(resp.MemberAssignment) > 0 {
		if err := told.ReadFrom(resp.MemberAssignment); err != nil {
			g.joinAgain(c, &Error{Op: "SyncGroup " + g.cfg.ID, Partition: -1, Broker: from.address, Cause: err,
				Hint: "cannot decode the assignment from the group leader"})
			return
		}
	}
	var assigned []TopicPartition
	for _, t := range told.Topics {
		for _, p := range t.Partitions {
			assigned = append(assigned, TopicPartition{t.Topic, p})
		}
	}
	slices.SortFunc(assigned, comparePartitions)
	g.phase, g.failures, g.heard, g.why, g.previous = groupStable, 0, c.now, nil, assigned
	g.beatAt, g.commitAt = c.now+g.cfg.HeartbeatInterval, c.now+g.cfg.AutoCommit
	if g.closing {
		return
	}
	if gone := without(g.owned, assigned); len(gone) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, gone}})
		g.rejoin = true // the others wait for them
	}
	if added := without(assigned, g.owned); len(added) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Assigned, added}})
	}
}

func (g *Group) heartbeat(c *Client) {
	if g.asked != 0 || c.now < g.beatAt || g.phase != groupStable {
		return
	}
	at, err := g.peer(c, forGroup)
	if err != nil {
		g.fail(c, err)
		g.beatAt = c.now + g.cfg.HeartbeatInterval
	}
	if at == nil {
		return
	}
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group, req.Generation, req.MemberID, req.InstanceID = g.cfg.ID, g.generation, g.member, g.instance()
	g.request(c, at, req, c.cfg.RequestTimeout)
}

func (g *Group) onHeartbeat(c *Client, from *peer, code errcode.Code) {
	g.beatAt = c.now + g.cfg.HeartbeatInterval
	switch code {
	case errcode.None, rebalanceInProgress:
		g.heard, g.why = c.now, nil
		g.rejoin = g.rejoin || code == rebalanceInProgress
	default:
		g.refused(c, g.error("Heartbeat", from, code))
	}
}

// refused takes up that the coordinator refuses a Join, a Sync, or a Heartbeat of the present
// generation.
func (g *Group) refused(c *Client, why *Error) {
	if g.cfg.NextGen {
		g.refused848(c, why)
		return
	}
	switch {
	case why.Code == fencedInstanceID:
		why.Hint = "another member is using the instance ID " + g.cfg.InstanceID
		g.fenced = why
		g.lose()
	case why.Code == unknownMemberID:
		g.member = ""
		g.lose()
	case why.Code == illegalGeneration:
		g.lose()
	case Retriable(why.Code) || why.Code == rebalanceInProgress:
		if movedCoordinator(why.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		if g.phase == groupStable {
			g.why, g.beatAt = why, c.now+c.cfg.RetryBackoff
			return
		}
		g.joinAgain(c, why)
		if why.Code == rebalanceInProgress {
			g.since = c.now
		}
	default:
		g.phase = groupOutside
		g.fail(c, why)
	}
}

// LeaveRequest is what takes the member out of its group.
func (g *Group) LeaveRequest(reason string) *kmsg.LeaveGroupRequest {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = g.cfg.ID, g.member
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID, m.Reason = g.member, g.instance(), &reason
	req.Members = append(req.Members, m)
	return req
}

// Close begins to give back all partitions. Events tell of it; when Owned is empty, a dynamic
// member sends its LeaveRequest.
func (g *Group) Close(c *Client, now int64) {
	g.closing = true
	g.events = slices.DeleteFunc(g.events, func(e groupEvent) bool { return !e.telling && e.Kind != Lost })
	if len(g.owned) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, slices.Clone(g.owned)}})
	}
	c.run(now)
}

// Released reports whether a member that closes has nothing more to give back or to wait for. An id
// that it has asked for has to come first: unless it is given back, the others wait for who has it.
func (g *Group) Released() bool {
	return g.closing && len(g.owned) == 0 && len(g.events) == 0 && !g.awaitsID
}

// Closed ends the member: it does nothing any more, and commits that have not ended fail.
func (g *Group) Closed(c *Client) {
	g.phase, g.generation, g.joins = groupClosed, -1, false
	for _, m := range slices.Clone(g.commits) {
		g.endCommit(c, m, g.closedError())
	}
}

func (g *Group) closedError() *Error {
	return &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: ErrClosed}
}

// rebalancing is the cause of an obstacle that is not a failure. It matches ErrTimeout, because it explains why a
// caller's deadline has passed, but the member itself has no deadline that could have passed.
type rebalancing struct{}

func (rebalancing) Error() string        { return "no assignment yet" }
func (rebalancing) Is(target error) bool { return target == ErrTimeout }

// Obstacle says why nothing comes of the group as a whole; nil: it is joined, and what there is to
// say concerns partitions.
func (g *Group) Obstacle(c *Client) *Error {
	e := &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: rebalancing{}}
	find := c.coordinator(GroupCoordinator, g.cfg.ID)
	e.Broker = c.CoordinatorAddress(GroupCoordinator, g.cfg.ID)
	switch {
	case g.phase == groupStable && len(g.events) == 0:
		return nil
	case g.why != nil:
		return g.why
	case find.broker < 0 && find.why != nil:
		return find.why
	case len(g.events) > 0 && g.events[0].commit != 0:
		e.Hint = "the member is committing offsets before it releases its partitions"
	case find.broker < 0:
		e.Hint = "the group coordinator has not been found yet"
	default:
		e.Hint = "waiting for the other members to join the consumer group"
	}
	return e
}
