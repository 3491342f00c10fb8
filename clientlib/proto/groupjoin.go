package proto

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// consumerProtocol is the protocol type of consumer groups.
const consumerProtocol = "consumer"

// twoStepJoinVersion is the first version of JoinGroup in which a new member must request an ID and then join with it.
const twoStepJoinVersion = 4

// joinSlack is added to the rebalance timeout to get the request timeout of JoinGroup and SyncGroup.
const joinSlack = 5 * second

func (g *Group) instance() *string {
	if g.cfg.InstanceID == "" {
		return nil
	}
	return &g.cfg.InstanceID
}

// join sends a JoinGroup request once the subscription and the coordinator are known.
func (g *Group) join(c *Client) {
	if !g.active || g.closing || g.failed != nil || g.fenced != nil || g.inFlight != 0 || c.now < g.retryAt ||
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
	g.awaitsID = g.inFlight != 0 && g.member == "" && g.cfg.InstanceID == "" && req.Version >= twoStepJoinVersion
}

// request sends a membership request. At most one is in flight at a time.
func (g *Group) request(c *Client, at *peer, req kmsg.Request, timeout int64) {
	g.lastID++
	if !c.ask(at, req, -1, tag{ownGroup, g.lastID}, timeout) {
		err := &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Broker: at.address, Cause: ErrUnsupported,
			Hint: "the broker does not support this consumer group protocol"}
		g.fail(c, err)
		return
	}
	g.inFlight = g.lastID
}

// fail makes the next poll return err. The poll after that tries to join again.
func (g *Group) fail(c *Client, err *Error) {
	g.failed = err
	g.retryAt = c.now + c.cfg.RetryBackoff
}

// joinAgain schedules another JoinGroup after a retriable error.
func (g *Group) joinAgain(c *Client, cause *Error) {
	g.failures++
	g.lastErr = cause
	g.phase, g.retryAt = groupOutside, c.now+c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, g.failures)
}

func (g *Group) onJoined(c *Client, from *peer, resp *kmsg.JoinGroupResponse) {
	code := errcode.Code(resp.ErrorCode)
	if code == memberIDRequired {
		g.member = resp.MemberID
		return // the next call to advance joins with this ID
	}
	if code != errcode.None {
		g.onError(c, g.error("JoinGroup", from, code))
		return
	}
	g.member, g.generation, g.confirmedAt, g.lastErr = resp.MemberID, resp.Generation, c.now, nil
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
		if err != nil { // treat it as a member without subscriptions
			m.topics, m.owned = nil, nil
		}
		g.members = append(g.members, m)
	}
	g.phase = groupAssigning
}

// assign computes the assignment once the metadata of all subscribed topics is known.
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
	if g.inFlight != 0 || g.failed != nil {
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
		g.onError(c, g.error("SyncGroup", from, code))
		return
	}
	assignment := kmsg.NewConsumerMemberAssignment()
	if len(resp.MemberAssignment) > 0 {
		if err := assignment.ReadFrom(resp.MemberAssignment); err != nil {
			g.joinAgain(c, &Error{Op: "SyncGroup " + g.cfg.ID, Partition: -1, Broker: from.address, Cause: err,
				Hint: "cannot decode the assignment from the group leader"})
			return
		}
	}
	var assigned []TopicPartition
	for _, t := range assignment.Topics {
		for _, p := range t.Partitions {
			assigned = append(assigned, TopicPartition{t.Topic, p})
		}
	}
	slices.SortFunc(assigned, comparePartitions)
	g.phase, g.failures, g.confirmedAt, g.lastErr, g.previous = groupStable, 0, c.now, nil, assigned
	g.heartbeatAt, g.commitAt = c.now+g.cfg.HeartbeatInterval, c.now+g.cfg.AutoCommit
	if g.closing {
		return
	}
	if revoked := without(g.owned, assigned); len(revoked) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, revoked}})
		g.rejoin = true // their new owners need another rebalance
	}
	if added := without(assigned, g.owned); len(added) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Assigned, added}})
	}
}

func (g *Group) heartbeat(c *Client) {
	if g.inFlight != 0 || c.now < g.heartbeatAt || g.phase != groupStable {
		return
	}
	at, err := g.peer(c, forGroup)
	if err != nil {
		g.fail(c, err)
		g.heartbeatAt = c.now + g.cfg.HeartbeatInterval
	}
	if at == nil {
		return
	}
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group, req.Generation, req.MemberID, req.InstanceID = g.cfg.ID, g.generation, g.member, g.instance()
	g.request(c, at, req, c.cfg.RequestTimeout)
}

func (g *Group) onHeartbeat(c *Client, from *peer, code errcode.Code) {
	g.heartbeatAt = c.now + g.cfg.HeartbeatInterval
	switch code {
	case errcode.None, rebalanceInProgress:
		g.confirmedAt, g.lastErr = c.now, nil
		g.rejoin = g.rejoin || code == rebalanceInProgress
	default:
		g.onError(c, g.error("Heartbeat", from, code))
	}
}

// onError handles an error in a JoinGroup, SyncGroup or Heartbeat response of the current generation.
func (g *Group) onError(c *Client, cause *Error) {
	if g.cfg.NextGen {
		g.onError848(c, cause)
		return
	}
	switch {
	case cause.Code == fencedInstanceID:
		cause.Hint = "another member is using the instance ID " + g.cfg.InstanceID
		g.fenced = cause
		g.loseMembership()
	case cause.Code == unknownMemberID:
		g.member = ""
		g.loseMembership()
	case cause.Code == illegalGeneration:
		g.loseMembership()
	case Retriable(cause.Code) || cause.Code == rebalanceInProgress:
		if movedCoordinator(cause.Code) {
			c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
		}
		if g.phase == groupStable {
			g.lastErr, g.heartbeatAt = cause, c.now+c.cfg.RetryBackoff
			return
		}
		g.joinAgain(c, cause)
		if cause.Code == rebalanceInProgress {
			g.retryAt = c.now
		}
	default:
		g.phase = groupOutside
		g.fail(c, cause)
	}
}

// LeaveRequest builds the LeaveGroup request for this member.
func (g *Group) LeaveRequest(reason string) *kmsg.LeaveGroupRequest {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = g.cfg.ID, g.member
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID, m.Reason = g.member, g.instance(), &reason
	req.Members = append(req.Members, m)
	return req
}

// Close starts to revoke all partitions through events. Once Owned is empty, a dynamic member should send its
// LeaveRequest.
func (g *Group) Close(c *Client, now int64) {
	g.closing = true
	g.events = slices.DeleteFunc(g.events, func(e groupEvent) bool { return !e.delivered && e.Kind != Lost })
	if len(g.owned) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, slices.Clone(g.owned)}})
	}
	c.run(now)
}

// Released reports whether a closing member has nothing left to revoke or to wait for. It waits for a requested member
// ID, because the coordinator would delay the rebalance for an ID that is never released.
func (g *Group) Released() bool {
	return g.closing && len(g.owned) == 0 && len(g.events) == 0 && !g.awaitsID
}

// Closed stops the member permanently, and fails its unfinished commits.
func (g *Group) Closed(c *Client) {
	g.phase, g.generation, g.active = groupClosed, -1, false
	for _, m := range slices.Clone(g.commits) {
		g.endCommit(c, m, g.closedError())
	}
}

func (g *Group) closedError() *Error {
	return &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: ErrClosed}
}

// rebalancing is the cause reported while a member waits for a rebalance, which is not a failure. It matches
// ErrTimeout, because it explains why the caller's deadline has passed, although the member itself has no deadline.
type rebalancing struct{}

func (rebalancing) Error() string        { return "no assignment yet" }
func (rebalancing) Is(target error) bool { return target == ErrTimeout }

// Obstacle returns the reason why the group as a whole delivers no records. It returns nil if the member has joined, in
// which case any obstacle concerns individual partitions.
func (g *Group) Obstacle(c *Client) *Error {
	e := &Error{Op: "consumer group " + g.cfg.ID, Partition: -1, Cause: rebalancing{}}
	find := c.coordinator(GroupCoordinator, g.cfg.ID)
	e.Broker = c.CoordinatorAddress(GroupCoordinator, g.cfg.ID)
	switch {
	case g.phase == groupStable && len(g.events) == 0:
		return nil
	case g.lastErr != nil:
		return g.lastErr
	case find.broker < 0 && find.lastErr != nil:
		return find.lastErr
	case len(g.events) > 0 && g.events[0].commit != 0:
		e.Hint = "the member is committing offsets before it releases its partitions"
	case find.broker < 0:
		e.Hint = "the group coordinator has not been found yet"
	default:
		e.Hint = "waiting for the other members to join the consumer group"
	}
	return e
}
