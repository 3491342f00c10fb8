package drill

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/scenario"
)

// checkStaticMember verifies that a static member of a classic group returns without a rebalance, and fences its
// predecessor.
func checkStaticMember(d *Drill) {
	m, instance := d.newMember(), "instance"
	if m == nil {
		return
	}
	start := func(waits Time, assignment []byte) (member, []byte) {
		join := m.join(d.mainTopic.name, "range")
		join.Version, join.InstanceID = 5, &instance
		joined := d.do(step{to: m.to, req: join, allowedWait: waits}).(*kmsg.JoinGroupResponse)
		sync := &kmsg.SyncGroupRequest{Version: 3, Group: m.group, MemberID: joined.MemberID, InstanceID: &instance,
			Generation: joined.Generation}
		if assignment != nil {
			sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
				{MemberID: joined.MemberID, MemberAssignment: assignment}}
		}
		return member{m.to, m.group, joined.MemberID, joined.Generation},
			call[*kmsg.SyncGroupResponse](d, m.to, sync).MemberAssignment
	}
	old, assigned := start(Time(d.config().Groups.InitialDelayMs)*millisecond,
		new(kmsg.ConsumerMemberAssignment).AppendTo(nil))
	successor, inherited := start(0, nil)
	d.expectEqual("generation and assignment of a static member that has returned",
		[]any{successor.generation, inherited},
		[]any{old.generation, assigned})
	heartbeat, commit := old.heartbeat(), old.commit(d.mainTopic.name, 1)
	heartbeat.Version, heartbeat.InstanceID, commit.Version, commit.InstanceID = 3, &instance, 7, &instance
	d.expectError("a replaced static member", errcode.FencedInstanceID, m.to, heartbeat)
	d.expectError("a replaced static member", errcode.FencedInstanceID, m.to, commit)
	d.do(step{to: m.to, req: &kmsg.LeaveGroupRequest{Version: 3, Group: m.group,
		Members: []kmsg.LeaveGroupRequestMember{{InstanceID: &instance}}}})
	d.expectError("a member that an administrator has removed", errcode.UnknownMemberID, m.to, successor.heartbeat())
}

// consumer is a member of a group with the consumer protocol.
type consumer struct {
	*member
	instance *string
	owned    []kmsg.ConsumerGroupHeartbeatRequestTopic
}

func newConsumer(group *member, id string, instance *string) *consumer {
	return &consumer{&member{to: group.to, group: group.group, id: id}, instance,
		[]kmsg.ConsumerGroupHeartbeatRequestTopic{}}
}

func (c *consumer) request(topic string) kmsg.Request {
	req := c.consumerHeartbeat(topic, c.id, c.generation)
	req.InstanceID, req.Topics = c.instance, c.owned
	return req
}

func (c *consumer) partitions() (n int) {
	for _, t := range c.owned {
		n += len(t.Partitions)
	}
	return n
}

// sendHeartbeat sends a heartbeat, and accepts the epoch and the assignment of its response.
func (d *Drill) sendHeartbeat(c *consumer) { d.sendHeartbeatFor(c, d.mainTopic.name) }

func (d *Drill) sendHeartbeatFor(c *consumer, topic string) {
	resp := call[*kmsg.ConsumerGroupHeartbeatResponse](d, c.to, c.request(topic))
	if c.generation = resp.MemberEpoch; resp.Assignment != nil {
		c.owned = c.owned[:0:0]
		for _, t := range resp.Assignment.Topics {
			c.owned = append(c.owned, kmsg.ConsumerGroupHeartbeatRequestTopic(t))
		}
	}
}

// checkReconciliation verifies that two consumers share the partitions evenly after a few heartbeats, that a stable
// group writes no records, and that a static consumer gets its partitions back when it rejoins.
func checkReconciliation(d *Drill) {
	m, instance, total := d.newMember(), "instance", len(d.mainTopic.values)
	// Assignment is delayed in large groups.
	if m == nil || !d.hasConsumerProtocol() || d.config().Groups.LargeAbove < 2 {
		return
	}
	first, second := newConsumer(m, "first", &instance), newConsumer(m, "second", nil)
	d.sendHeartbeat(first)
	d.expectError("an instance ID that is in use", errcode.UnreleasedInstanceID, m.to,
		newConsumer(m, "twin", &instance).request(d.mainTopic.name))
	d.sendHeartbeat(second)
	d.expectEqual("partitions of a new consumer before any is revoked", second.partitions(), 0)
	for _, c := range []*consumer{first, first, second, second} {
		d.sendHeartbeat(c)
	}
	a, b := first.partitions(), second.partitions()
	d.expectEqual("partitions of two consumers", []int{min(a, b), max(a, b)}, []int{total / 2, total - total/2})
	described := call[*kmsg.ConsumerGroupDescribeResponse](d, m.to,
		&kmsg.ConsumerGroupDescribeRequest{Groups: []string{m.group}}).Groups[0]
	d.expectEqual("state and epochs of a reconciled group",
		[]any{described.State, described.Epoch, described.AssignmentEpoch},
		[]any{"Stable", first.generation, second.generation})
	d.writesNothing("a heartbeat in a stable group", m.group,
		func() { d.sendHeartbeat(scenario.Pick(&d.rng, first, second)) })
	if d.config().Groups.ConsumerMaxSize == 2 {
		d.expectError("a full group", errcode.GroupMaxSizeReached, m.to,
			newConsumer(m, "third", nil).request(d.mainTopic.name))
	} else {
		before := fmt.Sprint(first.generation, first.partitions())
		first.generation = -2
		d.sendHeartbeat(first)
		first = newConsumer(m, "successor", &instance)
		d.sendHeartbeat(first)
		d.expectEqual("epoch and partitions of a static consumer that has returned",
			fmt.Sprint(first.generation, first.partitions()), before)
	}
	second.generation = -1
	d.sendHeartbeat(second)
	d.sendHeartbeat(first)
	d.expectEqual("partitions of the remaining consumer", first.partitions(), total)
	first.generation = -1
	d.sendHeartbeat(first)
}

// checkOffsets verifies that OffsetFetch returns all fields of a committed offset until the offset is deleted.
func checkOffsets(d *Drill) {
	m, topic := d.newMember(), d.mainTopic.name
	if m == nil || d.w.Opt.Groups.WallSpeed != 0 { // a fast wall clock expires the offset
		return
	}
	fetched := func() []any {
		p := call[*kmsg.OffsetFetchResponse](d, m.to, &kmsg.OffsetFetchRequest{Version: int16(8 + d.rng.IntN(2)),
			Groups: []kmsg.OffsetFetchRequestGroup{{Group: m.group, MemberEpoch: -1,
				Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: topic, Partitions: []int32{0}}}}}}).
			Groups[0].Topics[0].Partitions[0]
		return []any{p.Offset, p.LeaderEpoch, p.Metadata != nil && *p.Metadata == "note"}
	}
	remove := &kmsg.OffsetDeleteRequest{Group: m.group, Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: topic,
		Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}}
	d.expectError("an unknown group", errcode.GroupIDNotFound, m.to, remove)
	commit := m.commit(topic, 7)
	p := &commit.Topics[0].Partitions[0]
	commit.Version, p.LeaderEpoch, p.Metadata = 6, 3, kmsg.StringPtr("note")
	d.do(step{to: m.to, req: commit})
	d.expectEqual("offset, leader epoch and metadata of a commit", fetched(), []any{7, 3, true})
	if d.w.Groups != nil {
		d.w.Groups.Deleting(m.group)
	}
	d.do(step{to: m.to, req: remove})
	d.expectEqual("offset, leader epoch and metadata after OffsetDelete", fetched(), []any{-1, -1, false})
}

// checkGrowingTopic verifies that a consumer gets the partitions that are added to its topic.
func checkGrowingTopic(d *Drill) {
	m := d.newMember()
	if m == nil || !d.hasConsumerProtocol() || d.w.Opt.Limits > 0 { // slow metadata can make a session expire
		return
	}
	t, c := d.createTopic(1, 1), newConsumer(m, "member", nil)
	d.sendHeartbeatFor(c, t.name)
	d.changeMetadata(growRequest(t.name, 2))
	d.sendHeartbeatFor(c, t.name)
	d.expectEqual("partitions of a consumer after its topic has grown", c.partitions(), 2)
	c.generation = -1
	d.sendHeartbeatFor(c, t.name)
	d.deleteTopic(t)
}

// expireDuringFailure verifies that a member or transaction that its client has abandoned still expires after the
// coordinator has failed over.
func (d *Drill) expireDuringFailure() {
	g := &d.config().Groups
	j := scenario.Pick(&d.rng, backgroundJob{int64(g.MinSessionMs), d.prepareSilentMember},
		backgroundJob{int64(g.ConsumerSessionMs), d.prepareSilentConsumer},
		backgroundJob{abandonedTxnTimeoutMs, d.prepareAbandonedTransaction})
	missing := j.prepare()
	d.failSoon()
	d.awaitStable()
	d.runJob(Time(j.periodMs)*millisecond, missing)
}

// checkSubscriptionChange verifies that a consumer that subscribes to another topic gets its partitions, and the
// offsets of a topic are deleted with it.
func checkSubscriptionChange(d *Drill) {
	m := d.newMember()
	if m == nil || !d.hasConsumerProtocol() || d.w.Opt.Limits > 0 { // slow metadata can make a session expire
		return
	}
	t, c := d.createTopic(int32(len(d.mainTopic.values)+1), 1), newConsumer(m, "member", nil)
	d.sendHeartbeat(c)
	for range 3 { // one heartbeat each to revoke, to confirm the revocation, and to get the assignment
		d.sendHeartbeatFor(c, t.name)
	}
	d.expectEqual("partitions of a consumer after it has changed its subscription", c.partitions(), len(t.values))
	c.generation = -1
	d.sendHeartbeatFor(c, t.name)
	d.do(step{to: m.to, req: m.commit(t.name, 0)})
	if d.w.Groups != nil {
		d.w.Groups.Deleting(m.group)
	}
	d.deleteTopic(t)
	d.runJob(latencyBound, func() string {
		if len(d.committed(m)) > 0 {
			return "the group still has an offset of a deleted topic"
		}
		return ""
	})
}
