package group

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/group/streamsgroup"
)

type groupProtocol string

const (
	classicProtocol  groupProtocol = "classic"
	consumerProtocol groupProtocol = "consumer"
	streamsProtocol  groupProtocol = "streams"
	shareProtocol    groupProtocol = "share"
)

// clientSettings are the fields that a hostileClient may change between two requests.
type clientSettings struct {
	topics    []string
	byPattern bool
	instance  *string
	assignor  string
	timeoutMs int32
	rack      string
	slow      bool // the client does not revoke partitions
	skipsSync bool // after its next join, a classic client sends only heartbeats until it gets an error
}

// hostileClient is a member of the group "g" in any protocol. It follows the protocol, and TestHostileClients disturbs
// it.
type hostileClient struct {
	clientSettings
	b        *broker
	protocol groupProtocol
	name     string

	id       string
	epoch    int32
	assigned []partitionID
	owned    []partitionID
	standby  streamsgroup.Tasks
	next     kmsg.Request // the SyncGroup request that follows a join
	complete bool         // the coordinator has all settings, so that a heartbeat may omit them
	token    uint64       // of the request whose response the client waits for, or 0
	stopped  bool
	history  []kmsg.Request
}

// restart begins a new process, which knows only its settings.
func (c *hostileClient) restart(sameID bool) {
	if *c = (hostileClient{clientSettings: c.clientSettings, b: c.b, protocol: c.protocol, name: c.name, id: c.id,
		history: c.history}); sameID && c.id != "" {
		return
	}
	c.id = ""
	if c.protocol != classicProtocol {
		c.id = fmt.Sprint(c.name, "-", c.b.token)
	}
}

// act sends the next request unless one is pending, and handles a response that has arrived.
func (c *hostileClient) act() {
	if c.token == 0 && !c.stopped {
		c.token = c.send(c.request())
	}
	if r := c.b.responses[c.token]; r != nil && !c.stopped {
		c.token = 0
		c.handle(r)
	}
}

func (c *hostileClient) send(q kmsg.Request) uint64 {
	c.history = append(c.history, q)
	return c.b.send(q)
}

// timeOut gives up the pending request. Like the Java client, the client then sends all of its settings again.
func (c *hostileClient) timeOut() { c.token, c.next, c.complete = 0, nil, false }

func (c *hostileClient) request() kmsg.Request {
	sendAll := !c.complete
	c.complete = true
	switch c.protocol {
	case classicProtocol:
		return c.classicRequest(sendAll)
	case consumerProtocol:
		return c.consumerRequest(sendAll)
	case streamsProtocol:
		thread := streamThread{id: c.id, process: c.name, changelog: "beta", instance: c.instance, epoch: c.epoch}
		for _, p := range c.owned {
			thread.runs.Active = append(thread.runs.Active, streamsgroup.Task{Subtopology: "0", Partition: p.partition})
		}
		thread.runs.Standby = c.standby
		q := thread.request()
		q.Group, q.RebalanceTimeoutMillis, q.RackID = "g", c.timeoutMs, new(c.rack)
		return q
	}
	q := sendShareHeartbeat(c.id, c.epoch)
	if sendAll {
		q.SubscribedTopicNames, q.RackID = c.topics, new(c.rack)
	}
	return q
}

func (c *hostileClient) classicRequest(rejoin bool) kmsg.Request {
	next := c.next
	c.next = nil
	if rejoin {
		q := join("g", c.id)
		q.InstanceID, q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = c.instance, c.timeoutMs, c.timeoutMs
		// The client changes only its preference, because a new coordinator knows only the selected protocol.
		q.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription(c.topics...)},
			{Name: "uniform", Metadata: subscription(c.topics...)}}
		if c.assignor != "range" {
			slices.Reverse(q.Protocols)
		}
		c.owned, c.assigned = nil, nil
		return q
	}
	if next != nil {
		return next
	}
	return with(heartbeat("g", c.id, c.epoch), func(q *kmsg.HeartbeatRequest) { q.InstanceID = c.instance })
}

func (c *hostileClient) consumerRequest(sendAll bool) kmsg.Request {
	member := consumerClient{group: "g", id: c.id, instance: c.instance, epoch: c.epoch, owned: c.owned, joined: true}
	q := member.request()
	if sendAll {
		q.RebalanceTimeoutMillis, q.ServerAssignor, q.RackID = c.timeoutMs, new(c.assignor), new(c.rack)
		q.SubscribedTopicNames, q.SubscribedTopicRegex = c.topics, new("")
	}
	if sendAll && c.byPattern {
		q.SubscribedTopicNames, q.SubscribedTopicRegex = []string{}, new(c.topics[0]+"|"+c.topics[len(c.topics)-1])
	}
	return q
}

// leave ends the membership. A static member keeps its place.
func (c *hostileClient) leave() {
	c.owned, c.standby, c.epoch, c.complete, c.stopped = nil, nil, -1, true, true
	if c.protocol == classicProtocol {
		c.send(leave("g", c.id))
		return
	}
	if c.instance != nil && c.protocol != shareProtocol {
		c.epoch = epochStaticLeave
	}
	c.send(c.request())
}

func (c *hostileClient) handle(response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.JoinGroupResponse:
		c.joined(r)
	case *kmsg.SyncGroupResponse:
		// As in Kafka, a migration between a join and its sync can change the protocol that the group expects.
		if errcode.Code(r.ErrorCode) == inconsistentGroupProtocol {
			c.timeOut()
		} else if c.succeeded(r.ErrorCode) {
			c.synced(r)
		}
	case *kmsg.HeartbeatResponse:
		c.succeeded(r.ErrorCode)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if c.accepted(r.ErrorCode, r.MemberEpoch, r.Assignment != nil) {
			for _, t := range r.Assignment.Topics {
				c.add(t.TopicID, t.Partitions)
			}
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		if c.accepted(r.ErrorCode, r.MemberEpoch, r.Assignment != nil) {
			for _, t := range r.Assignment.TopicPartitions {
				c.add(t.TopicID, t.Partitions)
			}
		}
	case *streamsResponse:
		if c.accepted(r.ErrorCode, r.MemberEpoch, r.ActiveTasks != nil) {
			for _, t := range streamsgroup.TasksOf(r.ActiveTasks) {
				c.add(topicID("alpha"), []int32{t.Partition})
			}
			c.standby = streamsgroup.TasksOf(r.StandbyTasks)
		}
	}
	if !c.slow {
		c.owned = nil
	}
	c.owned = unionPartitions(c.owned, sortedPartitions(slices.Clone(c.assigned)))
}

// accepted handles the response to a heartbeat, and reports whether it replaces the assignment.
func (c *hostileClient) accepted(code int16, epoch int32, hasAssignment bool) bool {
	if !c.succeeded(code) {
		return false
	}
	c.epoch = epoch
	if hasAssignment {
		c.assigned = nil
	}
	return hasAssignment
}

func (c *hostileClient) add(topic [16]byte, partitions []int32) {
	for _, p := range partitions {
		c.assigned = append(c.assigned, partitionID{topic, p})
	}
}

// succeeded handles an error code. Only a conflict over an instance ID is fatal to a client.
func (c *hostileClient) succeeded(code int16) bool {
	switch code := errcode.Code(code); code {
	case errcode.None:
		return true
	case errcode.NotCoordinator, errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress,
		rebalanceInProgress, memberIDRequired:
		c.timeOut()
	case unknownMemberID, illegalGeneration, fencedMemberEpoch, groupIDNotFound:
		c.restart(c.protocol != classicProtocol || code == illegalGeneration)
	case fencedInstanceID, unreleasedInstanceID:
		c.restart(true)
		c.stopped = true
	default:
		c.b.t.Fatalf("%s got %v", c.name, code)
	}
	return false
}

func (c *hostileClient) joined(r *kmsg.JoinGroupResponse) {
	if code := errcode.Code(r.ErrorCode); code == errcode.None || code == memberIDRequired {
		c.id = r.MemberID
	}
	if !c.succeeded(r.ErrorCode) {
		return
	}
	q := sync("g", c.id, r.Generation)
	q.InstanceID, q.Protocol = c.instance, r.Protocol
	if r.LeaderID == r.MemberID && !r.SkipAssignment {
		q.GroupAssignment = assign(r.Members)
	}
	c.epoch, c.next = r.Generation, q
	if c.skipsSync {
		c.next, c.skipsSync = nil, false
	}
}

func (c *hostileClient) synced(r *kmsg.SyncGroupResponse) {
	var a kmsg.ConsumerMemberAssignment
	if err := a.ReadFrom(r.MemberAssignment); err != nil && len(r.MemberAssignment) > 0 {
		c.b.t.Fatal(err)
	}
	for _, t := range a.Topics {
		c.add(topicID(t.Topic), t.Partitions)
	}
}
