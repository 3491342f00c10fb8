package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// consumer models a classic client. It joins, assigns if it is the leader, syncs, and rejoins when the coordinator
// requires it.
type consumer struct {
	group, instance string // instance is "" for a dynamic member
	topics          []string
	version         int16 // the JoinGroup version

	member     string
	generation int32
	token      uint64 // identifies the pending response
	assigned   []int32
	stable     bool
	changed    bool // the subscription has changed since the last join
	fenced     bool // the consumer has stopped because it was fenced or the group is full
}

// act takes the next step if the previous response has arrived.
func (c *consumer) act(b *broker) {
	if c.fenced || c.token != 0 && b.isPending(c.token) {
		return
	}
	if c.token == 0 || c.stable && c.changed {
		c.join(b)
		return
	}
	switch r := b.responses[c.token].(type) {
	case *kmsg.JoinGroupResponse:
		c.joined(b, r)
	case *kmsg.SyncGroupResponse:
		if r.ErrorCode != 0 {
			c.failed(b, errcode.Code(r.ErrorCode))
			return
		}
		c.stable, c.assigned = true, partitionsOf(r.MemberAssignment)
		// A static member that returns with a new subscription gets its old assignment. Clients notice that and rejoin.
		c.changed = c.changed || len(c.assigned) > 0 && (c.assigned[0] >= 10) != (c.topics[0] == "beta")
		c.token = b.send(c.heartbeat())
	case *kmsg.HeartbeatResponse:
		if r.ErrorCode != 0 {
			c.failed(b, errcode.Code(r.ErrorCode))
			return
		}
		c.token = b.send(c.heartbeat())
	}
}

func (c *consumer) instanceID() *string {
	if c.instance == "" {
		return nil
	}
	return &c.instance
}

func (c *consumer) heartbeat() *kmsg.HeartbeatRequest {
	q := heartbeat(c.group, c.member, c.generation)
	q.InstanceID = c.instanceID()
	return q
}

func (c *consumer) join(b *broker) {
	q := join(c.group, c.member)
	q.Version, q.InstanceID, q.RebalanceTimeoutMillis = c.version, c.instanceID(), 10_000
	q.Protocols[0].Metadata = subscription(c.topics...)
	c.stable, c.changed = false, false
	c.token = b.send(q)
}

func (c *consumer) joined(b *broker, r *kmsg.JoinGroupResponse) {
	code := errcode.Code(r.ErrorCode)
	if code == memberIDRequired {
		c.member = r.MemberID
		c.join(b)
		return
	}
	if code != errcode.None {
		c.failed(b, code)
		return
	}
	c.member, c.generation = r.MemberID, r.Generation
	q := sync(c.group, c.member, c.generation)
	q.InstanceID = c.instanceID()
	if r.LeaderID == r.MemberID && !r.SkipAssignment {
		q.GroupAssignment = assign(r.Members)
	}
	c.token = b.send(q)
}

func (c *consumer) failed(b *broker, code errcode.Code) {
	switch code {
	case fencedInstanceID, groupMaxSizeReached:
		c.fenced, c.stable = true, false
		return
	case unknownMemberID, illegalGeneration:
		c.member = ""
	}
	c.join(b)
}

// assign distributes the four partitions of each topic round-robin among its subscribers.
func assign(members []kmsg.JoinGroupResponseMember) []kmsg.SyncGroupRequestGroupAssignment {
	parts := make([]kmsg.ConsumerMemberAssignment, len(members))
	for _, topic := range []string{"alpha", "beta"} {
		var readers []int
		for i := range members {
			if read, _ := subscribedTopics(members[i].ProtocolMetadata); slices.Contains(read, topic) {
				readers = append(readers, i)
				parts[i].Topics = append(parts[i].Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: topic})
			}
		}
		for p := range int32(4) {
			if len(readers) > 0 {
				t := parts[readers[int(p)%len(readers)]].Topics
				t[len(t)-1].Partitions = append(t[len(t)-1].Partitions, p)
			}
		}
	}
	result := make([]kmsg.SyncGroupRequestGroupAssignment, len(members))
	for i := range members {
		result[i] = kmsg.SyncGroupRequestGroupAssignment{MemberID: members[i].MemberID,
			MemberAssignment: parts[i].AppendTo(nil)}
	}
	return result
}

// partitionsOf decodes an assignment. It numbers the partitions of alpha from 0 to 3, and those of beta from 10 to 13.
func partitionsOf(assignment []byte) (partitions []int32) {
	var a kmsg.ConsumerMemberAssignment
	if a.ReadFrom(assignment) != nil {
		return nil
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			if t.Topic == "beta" {
				p += 10
			}
			partitions = append(partitions, p)
		}
	}
	return partitions
}
